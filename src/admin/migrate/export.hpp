// Export: writes the persistent part of a State as lines (admin/migrate/line.hpp). It works in
// pages, so clients are not delayed. Each page is consistent in itself, and the broker keeps
// running between pages, so a message that is delivered before its page is read is not exported.
// Once one delivery of a session is exported as queued, so are all later ones, even if the window
// has advanced. This keeps the lines importable.
// The export command owns the cursor and the ExportText. export_page() reads the State on the core
// thread; ExportText does the rest on any other thread.
#pragma once

#include "admin/migrate/line.hpp"
#include "storage/state/state.hpp"

#include <cstdint>
#include <string>
#include <unordered_set>
#include <vector>

namespace tandemq {

struct ExportScope {
  std::string client;    // The only client to export, with its will; empty: all clients.
  bool sessions = true;  // Whether to export sessions, subscriptions, queues and wills.
  bool retained = true;
};

// The position at which the next page of an export begins.
struct ExportCursor {
  enum class Stage : std::uint8_t { sessions, retained, wills, done };

  Stage stage = Stage::sessions;
  std::uint32_t slot = 0;      // The slot of the next session to visit.
  std::string client;          // The client whose session is partly exported; empty: none.
  Instant opened_at;           // The opening time of that session, to detect a newer one.
  bool has_filters = false;    // Whether all its subscriptions are exported.
  bool has_queued = false;     // Whether one of its deliveries was exported as queued.
  std::uint64_t sequence = 0;  // The sequence number of its next delivery.
  std::string after;           // The last exported filter, or the client id of the last will.
  TopicCursor topic;
};

struct ExportedLine {
  Line line;
  // The message that the line refers to; null if none, or if it is not in memory.
  MessageRef message;
};

// Returns the next page and advances the cursor. A page may be empty although more follow; the
// export is complete when the cursor's stage is `done`.
std::vector<ExportedLine> export_page(const State& state, const ExportScope& scope,
                                      ExportCursor& cursor);

// Completes the pages of one export with their message lines.
class ExportText {
 public:
  // Returns the ids of the messages that must be read from disk for this page.
  [[nodiscard]] std::vector<MessageId> missing_bodies(const std::vector<ExportedLine>& page) const;
  // Returns the lines of the page, and inserts each message once, before the first line that refers
  // to it. `bodies` are the messages that were read from disk.
  std::vector<Line> lines(std::vector<ExportedLine> page, const std::vector<MessageRef>& bodies);
  // Returns the number of lines that were skipped because their message no longer existed.
  [[nodiscard]] std::uint64_t left_out() const { return left_out_; }

 private:
  std::unordered_set<MessageId> written_;
  std::uint64_t left_out_ = 0;
};

}  // namespace tandemq
