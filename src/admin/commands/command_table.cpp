#include "admin/commands/command_table.hpp"

#include <vector>

namespace tandemq {

std::span<const Command> commands() {
  using namespace command_table;
  static const std::vector<Command> all = [] {
    std::vector<Command> joined;
    for (const auto part : {node_commands(), pair_commands(), bridge_commands(), client_commands(),
                            store_commands(), config_commands()})
      joined.insert(joined.end(), part.begin(), part.end());
    return joined;
  }();
  return all;
}

}  // namespace tandemq
