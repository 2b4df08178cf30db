// LogTrail extracts the history of one client from the write-ahead log. It reads records in order,
// starting at any point. It does not know what was queued before that point, and does not guess.
// Owned by one `explain` query, and used on the thread that reads the log for it.
#pragma once

#include "broker/telemetry/history.hpp"
#include "storage/journal/record.hpp"

#include <cstddef>
#include <deque>
#include <map>
#include <string>
#include <string_view>

namespace tandemq {

class LogTrail {
 public:
  // `session` is the client's current session, or none. Only the last `rows_max` rows are kept.
  LogTrail(std::string client_id, SessionId session, std::size_t rows_max)
      : client_id_(std::move(client_id)), session_(session), rows_max_(rows_max) {}

  // Adds a row for each mutation of the record that concerns the client.
  void add_record(const OpenedRecord& record);
  // Returns the rows, oldest first.
  [[nodiscard]] const std::deque<HistoryRow>& rows() const { return rows_; }

 private:
  struct OnMutation;
  // A message on its way to the client.
  struct PendingMessage {
    MessageId message{};
    std::string topic;  // Empty if unknown.
    mqtt::QoS qos{};
    bool known = false;
    bool released = false;
    std::uint64_t sequence = 0;
  };

  HistoryRow& add(const OpenedRecord& record, HistoryKind kind);
  void add(const OpenedRecord& record, HistoryKind kind, std::uint16_t packet_id,
           const PendingMessage& pending);
  void begin(SessionId session);
  PendingMessage take_sequence(std::uint64_t sequence);

  std::string client_id_;
  SessionId session_;
  bool assumed_ = true;  // Whether the log has yet to confirm that the session is the client's.
  std::size_t rows_max_;
  std::deque<HistoryRow> rows_;
  bool whole_ = false;                                // Whether queue_ has all queued messages.
  std::map<std::uint64_t, PendingMessage> queue_;     // By sequence.
  std::map<std::uint16_t, PendingMessage> inflight_;  // By packet id.
};

}  // namespace tandemq
