// tandemqctl inspects and operates a running tandemqd, or the data of a stopped one. cli/dispatch
// runs the commands, and cli/output.hpp has the exit statuses.
#include "base/components.hpp"
#include "cli/program.hpp"

int main(int argc, char** argv) {
  return tandemq::run_tandemqctl(argc, argv, tandemq::kComponents);
}
