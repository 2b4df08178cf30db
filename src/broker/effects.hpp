// Effects: what the steps of one batch produce: mutations, as a draft of the next record, and
// outputs, both in order. Kept from batch to batch for its capacity. Owned by the role object; core
// thread.
#pragma once

#include "base/commit_level.hpp"
#include "broker/output.hpp"
#include "journal/committed.hpp"
#include "journal/record.hpp"

#include <array>
#include <cstddef>
#include <memory>
#include <utility>
#include <vector>

namespace tandemq {

// A password worker, or auth.http_url, checks it; the answer is PasswordChecked.
using LoginToCheck = std::pair<ConnectionId, std::unique_ptr<PasswordCheck>>;

struct Effects {
  RecordDraft record;
  // By the level at which the record must be committed before they leave; memory: at once.
  std::array<Outputs, kCommitLevels> outputs;
  // The outputs that wait for the record, and may wait for the commit window too.
  std::size_t gathered_count = 0;
  std::vector<MessageId> body_requests;  // Bodies to be read back, see broker/messages/fetch.hpp.
  std::vector<LoginToCheck> checks;
  Lsn next_lsn = 1;    // The record of this batch, if it gets one.
  Committed released;  // Everything up to here has left the gate.

  Outputs& at(CommitLevel level) { return outputs[index(level)]; }
  [[nodiscard]] std::size_t output_count() const {
    std::size_t count = 0;
    for (const Outputs& one : outputs) count += one.list.size();
    return count;
  }
};

}  // namespace tandemq
