// Export: writes the durable part of a State as lines. It works in pages, so clients are not
// delayed. Each page is consistent in itself, and the broker keeps running between pages. A message
// that is delivered before its page is read is not exported. Once a session's delivery is exported
// as queued, so are all later ones, even if the window has advanced. This keeps the lines
// importable.
// export_page() reads the State on the core thread. ExportText does the rest on any other thread.
#pragma once

#include "migrate/line.hpp"
#include "session/state.hpp"

#include <cstdint>
#include <string>
#include <unordered_set>
#include <vector>

namespace tandemq {

struct ExportScope {
  std::string client;    // Its session and its will alone; empty: everything.
  bool sessions = true;  // With what hangs on them, and wills.
  bool retained = true;
};

struct ExportCursor {
  enum class Stage : std::uint8_t { sessions, retained, wills, done };

  Stage stage = Stage::sessions;
  std::uint32_t slot = 0;      // The session that is looked at next.
  std::string client;          // It has been begun; empty: not yet.
  Instant opened_at;           // The same client may have another session by now.
  bool has_filters = false;    // All of its subscriptions are written.
  bool has_queued = false;     // A delivery of it is written that waits.
  std::uint64_t sequence = 0;  // Of its next delivery.
  std::string after;           // The last filter of it, or the client id of the last will.
  TopicCursor topic;
};

struct ExportedLine {
  Line line;
  MessageRef message;  // The one it names; null if it names none, or one that is on disk only.
};

// Moves the cursor; a page may be empty before it is done.
std::vector<ExportedLine> export_page(const State& state, const ExportScope& scope,
                                      ExportCursor& cursor);

class ExportText {
 public:
  // What has to be read from the disk for this page.
  [[nodiscard]] std::vector<MessageId> missing_bodies(const std::vector<ExportedLine>& page) const;
  // The lines of the page, each message once and before the first line that names it.
  std::vector<Line> lines(std::vector<ExportedLine> page, const std::vector<MessageRef>& bodies);
  // Deliveries whose message was gone when it was to be read.
  [[nodiscard]] std::uint64_t left_out() const { return left_out_; }

 private:
  std::unordered_set<MessageId> written_;
  std::uint64_t left_out_ = 0;
};

}  // namespace tandemq
