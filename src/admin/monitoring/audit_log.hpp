// AuditLog: writes the audit trail, in order, to a file, stderr or the journal. Its own thread does
// the writing, so the caller never waits. When the bounded queue is full, lines are dropped, and
// the next line reports their number as "lost". It never syncs. Without a destination, and
// while it fails, changes and people's logins go to the normal log. Owned by AdminService; any
// thread may call the methods, except open().
#pragma once

#include "admin/monitoring/audit_line.hpp"
#include "base/mailbox.hpp"
#include "base/os/descriptor.hpp"
#include "base/os/worker_pool.hpp"
#include "base/result.hpp"
#include "config/audit_config.hpp"

#include <atomic>
#include <cstdint>
#include <functional>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace tandemq {

class AuditLog {
 public:
  static constexpr std::uint32_t kWaitingMax = 20'000;  // Lines.
  // The part of the queue that clients and routine commands cannot fill.
  static constexpr std::uint32_t kReservedLines = 1'000;

  struct Callbacks {
    std::function<Instant()> now;
    std::function<void(const std::string&)> warn;  // Called on the thread that writes.
  };
  struct Counts {
    std::uint64_t lines = 0;
    std::uint64_t lost = 0;
  };

  AuditLog(const AuditConfig& config, std::string node_id, Callbacks callbacks);
  ~AuditLog();  // Writes the queued lines.

  // Opens the destination. No line is written before. The error names the setting and the file.
  Result<void> open();
  // Returns true if there is a destination, which also gets the events of clients, and all reads.
  [[nodiscard]] bool active() const { return config_.destination != "none"; }
  void put(AuditEvent&& event) { put_entry(std::move(event), false); }
  void put(AdminCall&& call);
  // Records a change of the configuration. See audited_changes().
  void put_changes(std::string_view author, std::uint64_t version,
                   const std::vector<std::string>& lines);
  // Reopens the file by its name, for log rotation.
  void reopen();
  [[nodiscard]] Counts counts() const;
  // Returns why lines are being lost or held up, or "".
  [[nodiscard]] std::string problem() const;

 private:
  struct Mark {
    std::string_view event;
    Instant at;
  };
  using Entry = std::variant<AuditEvent, AdminCall, AuditedChange, Mark>;
  struct Waiting {
    Entry entry;
    std::uint64_t lost_before = 0;
    bool is_mandatory = false;  // True if the line is written even without a destination.
  };
  struct Line {
    std::size_t end = 0;  // The offset of the line's end in batch_.
    std::uint64_t lost = 0;
  };

  void put_entry(Entry&& entry, bool is_mandatory);
  void wake();
  void drain();
  [[nodiscard]] Json fields_of(const Entry& entry) const;
  void add_line(const Waiting& waiting);
  void write_batch();
  void write_journal(const Json& fields);
  void lose(std::uint64_t count, const std::string& reason);
  std::string exchange_failure(std::string reason);  // Returns the previous one.
  bool open_file();

  const AuditConfig config_;
  const std::string node_id_;
  const Callbacks callbacks_;
  std::atomic<std::uint32_t> waiting_{0};
  std::atomic<std::uint64_t> rejected_{0};  // Lines dropped since the last one was queued.
  std::atomic<std::uint64_t> lines_{0};
  std::atomic<std::uint64_t> lost_{0};
  std::atomic<Instant> rejected_at_{Instant::never()};  // When the queue was last full.
  std::atomic<Instant> writing_since_{Instant::never()};
  std::atomic<bool> wants_reopen_{false};
  std::atomic<bool> has_no_thread_{false};  // The last wake() has failed.
  std::atomic<bool> is_open_{false};
  mutable std::mutex mutex_;  // Guards failure_.
  std::string failure_;       // Empty if the last write succeeded.
  Mailbox<Waiting> mailbox_;
  // Only the writing thread uses these.
  std::vector<Waiting> drained_;
  std::string batch_;
  std::vector<Line> batch_lines_;
  std::uint64_t unwritten_ = 0;       // Lost since the last line that was written.
  bool torn_ = false;                 // The file ends with a partial line.
  Descriptor file_;                   // Empty unless the trail goes to a file.
  std::optional<WorkerPool> worker_;  // At most one thread, which exits when it is idle.
};

}  // namespace tandemq
