// SinkQueue: the rows that the broker has sent and that are not in the database yet. One batch at a
// time is being written; what comes meanwhile is the next one, so that a slow database gets larger
// batches.
//
// What is lost with the connection the broker sends again, but for messages of QoS 0: they stay.
// Pure. Owned by a SinkService.
#pragma once

#include "sink/sink_row.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <vector>

namespace tandemq {

class SinkQueue {
 public:
  static constexpr std::size_t kBatchBytes = 16U << 20U;  // But for a single row.
  // Far below limits.outbox_bytes, at which the broker stops sending to the sink.
  static constexpr std::size_t kFullBytes = 64U << 10U;

  explicit SinkQueue(std::size_t batch) : batch_(batch) {}

  void add(std::vector<SinkRow>&& rows);
  // Empty: there is nothing to write, or a batch is being written.
  std::vector<SinkRow> begin();
  // The batch is in the database. Returns what to acknowledge on the present connection.
  std::vector<std::uint16_t> written();
  void failed(std::vector<SinkRow>&& batch);  // It comes again with the next begin().
  void connection_lost();

  [[nodiscard]] bool writing() const { return writing_; }
  // Whether the waiting rows are worth a transaction without delay.
  [[nodiscard]] bool has_full_batch() const {
    return rows_.size() >= batch_ || bytes_ >= kFullBytes;
  }
  [[nodiscard]] std::size_t bytes() const { return bytes_; }  // Without those being written.

 private:
  const std::size_t batch_;
  std::deque<SinkRow> rows_;
  std::size_t bytes_ = 0;
  std::vector<std::uint16_t> packet_ids_;  // Of the batch, on the present connection.
  bool writing_ = false;
  bool lost_ = false;  // The connection that the batch came from.
};

}  // namespace tandemq
