#include "admin/commands/command_table.hpp"

#include <algorithm>
#include <vector>

namespace tandemq {
namespace {

bool is_public_command(const Command& command) {
  return command.group != Command::Group::internal && !command.api_only && command.typed_as.empty();
}

}  // namespace

std::span<const Command> commands() {
  using namespace command_table;
  static const std::vector<Command> all = [] {
    std::vector<Command> joined;
    for (const auto part :
         {node_commands(), alert_commands(), pair_commands(), diverged_commands(),
          bridge_commands(), client_commands(), topic_commands(), store_commands(), user_commands(),
          acl_commands(), config_commands(), account_commands()})
      joined.insert(joined.end(), part.begin(), part.end());
    std::stable_partition(joined.begin(), joined.end(), is_public_command);
    return joined;
  }();
  return all;
}

std::span<const Command> public_commands() {
  const auto all = commands();
  return all.first(
      static_cast<std::size_t>(std::count_if(all.begin(), all.end(), is_public_command)));
}

}  // namespace tandemq
