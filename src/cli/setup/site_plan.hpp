// Decides what `tandemqctl site follow` and `site switchover` do on one machine. Each decision
// starts from the current state, so an interrupted command can be repeated. Pure.
#pragma once

#include "base/json.hpp"
#include "base/result.hpp"
#include "config/load.hpp"
#include "config/settings.hpp"
#include "replication/node_state.hpp"

#include <cstdint>
#include <string>

namespace tandemq {

// While this file exists, a node of a pair is a follower. Its other settings stay as they are.
inline constexpr const char* kFollowConf = "/etc/tandemq/conf.d/95-follower.conf";

// Parses HOST or HOST:PORT, and returns HOST:PORT. The default is the followers' port, 7402.
Result<std::string> site_address(const std::string& host);
// Returns the content of 95-follower.conf, which makes this node a follower of `address`.
std::string follow_conf(const std::string& address);
// Returns the configuration that `settings` would give if 95-follower.conf contained `text`. An
// empty `text` stands for no file.
LoadedConfig with_follow_conf(SettingList settings, const std::string& text);
// Fails unless a node with this node.state can follow a site that leads in `term`.
Result<void> check_site_term(const NodeState& state, Term term);

// Returns whether the broker with this `status` was started as a follower of another site
// (follower.of).
bool runs_as_follower(const Json& status);

// The state of the peer, as a probe of replication.peer shows it.
enum class PeerPort : std::uint8_t {
  unreachable,
  closed,          // The peer is a follower, or is stopped.
  open,            // The peer runs in the pair, as it did before the disaster.
  has_taken_over,  // The peer runs in the pair, in a newer term than the other site's.
};
enum class SiteStep : std::uint8_t {
  none,       // The node is in its pair already.
  take_over,  // Request a handover from the other site, then continue as for `lead`.
  lead,       // The node has taken over: restart it as the primary of the pair.
  join,       // The peer is back in the pair: restart this node as its standby.
};
// Returns the next step of `site switchover`. With `alone`, an unreachable peer is accepted. The
// error says what to do first.
Result<SiteStep> next_site_step(const Json& status, PeerPort peer, bool alone);

}  // namespace tandemq
