// Parses and prints acknowledgement levels and the rules of the `ack` setting, and derives a node's
// default level from its settings. Pure functions; any thread.
#pragma once

#include "base/commit_level.hpp"
#include "base/result.hpp"
#include "config/replication_config.hpp"
#include "config/rules_config.hpp"

#include <string>
#include <string_view>

namespace tandemq {

struct Config;

// Returns the level's name in settings: memory, local, written or flushed. The levels async
// and received exist only as a node's default.
std::string_view name(CommitLevel level);
// Parses memory, local, written or flushed, or an old name. The error quotes the text.
Result<CommitLevel> parse_ack_level(std::string_view text);

// Parses "LEVEL topic FILTER" or "LEVEL user NAME", where LEVEL may also be "immediate". The error
// quotes the text and says which part is wrong.
Result<AckRule> parse_ack_rule(std::string_view text);
// Returns the rule in the form that parse_ack_rule() accepts.
std::string text_of(const AckRule& rule);

constexpr CommitLevel level_of(ReplicationMode mode) {
  switch (mode) {
    case ReplicationMode::async:
      return CommitLevel::async;
    case ReplicationMode::received:
      return CommitLevel::received;
    case ReplicationMode::written:
      return CommitLevel::written;
    case ReplicationMode::flushed:
      break;
  }
  return CommitLevel::flushed;
}
// Returns whether records count as committed before they are flushed to disk. That is the case on a
// single node whose store.sync is not "commit".
bool commits_without_sync(const Config& config);
// Returns the node's default commit level, for messages without an `ack` rule or listener level.
CommitLevel node_level(const Config& config);

}  // namespace tandemq
