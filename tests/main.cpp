// The entry of build/FLAVOUR/unit_tests; the cases are in the directories beside this file.
#include "os/process_limits.hpp"

#define DOCTEST_CONFIG_IMPLEMENT
#include <doctest/doctest.h>

int main(int argc, char** argv) {
  tandemq::raise_open_files_max();  // As in the daemon. A login shell allows only 1,024.
  return doctest::Context(argc, argv).run();
}
