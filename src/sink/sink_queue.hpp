// SinkQueue holds the rows that were received but are not yet in the database. One batch is written
// at a time, and the rows that arrive meanwhile form the next, so a slow database gets larger
// batches.
//
// When the connection is lost, rows that the broker will resend are discarded; QoS 0 rows stay.
// Pure. Owned by a SinkService, and used on its main thread.
#pragma once

#include "sink/sink_row.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <vector>

namespace tandemq {

class SinkQueue {
 public:
  static constexpr std::size_t kBatchBytes = 16U << 20U;  // Only a single row may exceed this.
  // The size that counts as a full batch. It is far below limits.outbox_bytes, at which the broker
  // stops sending to the sink.
  static constexpr std::size_t kFullBytes = 64U << 10U;

  explicit SinkQueue(std::size_t batch) : batch_(batch) {}

  void add(std::vector<SinkRow>&& rows);
  // Removes and returns the next batch. Returns no rows if there are none or a batch is in
  // progress.
  std::vector<SinkRow> begin();
  // Records that the batch in progress is committed, and returns the packet ids to acknowledge on
  // the current connection.
  std::vector<std::uint16_t> written();
  void failed(std::vector<SinkRow>&& batch);  // Puts the batch back at the front of the queue.
  void connection_lost();

  [[nodiscard]] bool writing() const { return writing_; }
  // Returns whether enough rows are waiting to start a transaction without delay.
  [[nodiscard]] bool has_full_batch() const {
    return rows_.size() >= batch_ || bytes_ >= kFullBytes;
  }
  // Returns the size of the waiting rows, excluding the batch in progress.
  [[nodiscard]] std::size_t bytes() const { return bytes_; }

 private:
  const std::size_t batch_;
  std::deque<SinkRow> rows_;
  std::size_t bytes_ = 0;
  std::vector<std::uint16_t> packet_ids_;  // The ids to acknowledge for the batch in progress.
  bool writing_ = false;
  bool lost_ = false;  // Whether the connection that delivered the batch was lost.
};

}  // namespace tandemq
