// LineCheck: checks that lines are consistent before any is imported. Each item must be defined
// once, before it is referred to. In-flight deliveries must precede queued ones. A broker may still
// refuse the lines, depending on its data.
// The caller owns one per file, and uses it on one thread.
#pragma once

#include "admin/migrate/line.hpp"
#include "base/result.hpp"

#include <map>
#include <set>
#include <string>
#include <string_view>
#include <unordered_set>

namespace tandemq {

class LineCheck {
 public:
  // Checks the next line, and returns its problem as an error. Later lines are checked as if an
  // invalid line were absent.
  Result<void> add(const Line& line);

 private:
  struct Queue {
    std::set<std::uint16_t> packet_ids;
    bool has_queued = false;  // Whether a line without a packet id has been seen.
  };

  Result<void> check_line(const HeaderLine& line);
  Result<void> check_line(const SessionLine& line);
  Result<void> check_line(const SubscriptionLine& line);
  Result<void> check_line(const MessageLine& line);
  Result<void> check_line(const QueuedLine& line);
  Result<void> check_line(const RetainedLine& line);
  Result<void> check_line(const WillLine& line);
  Result<Queue*> queue_of(std::string_view client);
  [[nodiscard]] Result<void> find(MessageId id) const;

  std::map<std::string, Queue, std::less<>> queues_;
  std::unordered_set<MessageId> messages_;
};

}  // namespace tandemq
