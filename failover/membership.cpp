#include "failover/membership.hpp"

#include "base/os/files.hpp"
#include "config/config.hpp"
#include "failover/role_event.hpp"
#include "failover/rules.hpp"
#include "replication/node_state.hpp"

namespace tandemq {
namespace {

constexpr const char* kMembershipFile = "/membership";
constexpr std::string_view kSingleMark = "single\n";

}  // namespace

bool is_member(const std::string& data_dir) {
  const ActingAs owner(owner_of(data_dir));
  const NodeState node = read_node_state(data_dir).value_or(std::nullopt).value_or(NodeState());
  if (node.node.empty() && !list_directory(data_dir + "/store")) return false;
  if (const auto mark = read_file(data_dir + kMembershipFile)) return *mark != kSingleMark;
  if (node.is_follower || (node.role != NodeState::Role::solo && node.term_seen != Term{}))
    return true;
  // A primary without its standby is `solo` too, but only a single broker starts in that role.
  const auto events = failover::read_role_events(read_file(data_dir + "/role.events").value_or(""));
  return !events.empty() &&
         !(events.back().from.empty() && events.back().to == name_of(failover::Role::solo));
}

Result<void> check_membership(const Config& config) {
  if (has_remote_node(config) || !is_member(config.data_dir)) return {};
  return failure(
      "data.dir = {} belongs to a node of a pair or to a follower, but none of replication.peer, "
      "replication.nodes and follower.of is set. As a single broker, this node could later replace "
      "the data of the pair. Start it with its usual configuration, or restore the missing "
      "settings. Only if it has left the pair for good, run tandemqd once with --make-single.",
      config.data_dir);
}

Result<void> record_membership(const Config& config) {
  const ActingAs owner(owner_of(config.data_dir));
  const std::string path = config.data_dir + kMembershipFile;
  const std::string_view mark = has_remote_node(config) ? "member\n" : kSingleMark;
  return read_file(path).value_or("") == mark ? Result<void>() : replace_file(path, mark);
}

}  // namespace tandemq
