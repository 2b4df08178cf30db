// Findings: the latest results of `tandemqctl doctor` on both machines, for the web console. Some
// checks need root, so the doctor submits its results, and the nodes exchange them. Owned by
// ConsoleService; core thread.
#pragma once

#include "base/json.hpp"
#include "base/result.hpp"
#include "base/time.hpp"

#include <string>
#include <vector>

namespace tandemq {

class Findings {
 public:
  // Stores this node's results. `report` is a JSON list of the rows of `tandemqctl --json doctor`.
  // Fails if it is malformed or over 256 KB.
  Result<void> store(const std::string& node, const std::string& report, Instant now);
  // Returns this node's results as JSON for the peer, or "" if there are none.
  [[nodiscard]] std::string own_report() const;
  // Stores the peer's own_report(). Ignores a malformed one.
  void set_peer_report(const std::string& text);

  // Returns the findings of both machines, errors first. A machine without findings gets one row.
  [[nodiscard]] std::vector<Json> rows(const std::string& node, bool has_peer) const;

 private:
  // Null before the first check, then {"node", "checked_at", "checks", "findings": [...]}.
  Json ours_;
  Json theirs_;
};

}  // namespace tandemq
