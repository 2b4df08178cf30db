// Findings: what `tandemqctl doctor` has found last on both machines, for the web console. Some of
// it only root can see, so the doctor hands it over, and the nodes tell each other. Plain values;
// core thread.
#pragma once

#include "base/json.hpp"
#include "base/result.hpp"
#include "base/time.hpp"

#include <string>
#include <vector>

namespace tandemq {

class Findings {
 public:
  // `report`: a JSON list of what `tandemqctl --json doctor` shows. The error is for the doctor.
  Result<void> store(const std::string& node, const std::string& report, Instant now);
  // For the other node; empty: this machine has not been checked.
  [[nodiscard]] std::string own_report() const;
  void set_peer_report(const std::string& text);

  // Errors of both machines first, then warnings. A machine without any has one row.
  [[nodiscard]] std::vector<Json> rows(const std::string& node, bool has_peer) const;

 private:
  // Null: not checked. Otherwise {"node", "checked_at", "checks", "findings": [...]}.
  Json ours_;
  Json theirs_;
};

}  // namespace tandemq
