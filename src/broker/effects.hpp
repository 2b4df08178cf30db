// Effects collects what the steps of one batch produce, in order: mutations, as the draft of the
// next record, and outputs. It is reused from batch to batch to keep its capacity. Owned by the
// role object; core thread.
#pragma once

#include "base/commit_level.hpp"
#include "broker/output.hpp"
#include "storage/journal/committed.hpp"
#include "storage/journal/record.hpp"

#include <array>
#include <cstddef>
#include <memory>
#include <utility>
#include <vector>

namespace tandemq {

// A login for a password worker or auth.http_url to check. The result returns as PasswordChecked.
using LoginToCheck = std::pair<ConnectionId, std::unique_ptr<PasswordCheck>>;

struct Effects {
  RecordDraft record;
  // The outputs, by the commit level that the record must reach before they are sent. Those at
  // CommitLevel::memory are sent at once.
  std::array<Outputs, kCommitLevels> outputs;
  // The number of outputs that wait for the record and may also wait for the commit window.
  std::size_t gathered_count = 0;
  std::vector<MessageId> body_requests;  // The bodies to read, see broker/messages/fetch.hpp.
  std::vector<LoginToCheck> checks;
  Lsn next_lsn = 1;    // The LSN of this batch's record, if it gets one.
  Committed released;  // The positions up to which the gate has released all outputs.

  Outputs& at(CommitLevel level) { return outputs[index(level)]; }
  [[nodiscard]] std::size_t output_count() const {
    std::size_t count = 0;
    for (const Outputs& one : outputs) count += one.list.size();
    return count;
  }
};

}  // namespace tandemq
