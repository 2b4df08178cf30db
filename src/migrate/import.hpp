// Import: loads lines (migrate/line.hpp) into a running broker. Every change goes through
// Step::apply, so it is in the log and on the standby before it is answered. An imported session
// waits for its client, and its expiry counts from the import. Lines that cannot be imported are
// refused individually. ExistingSession selects what happens to a session that this import did not
// create.
// An Importer is for one import. Core thread.
#pragma once

#include "base/result.hpp"
#include "broker/step.hpp"
#include "migrate/line.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>
#include <string_view>
#include <unordered_map>
#include <unordered_set>
#include <variant>
#include <vector>

namespace tandemq {

inline constexpr std::size_t kImportPageLines = 1'000;
inline constexpr std::size_t kImportPageBytes = 1'000'000;  // Unless a line alone is longer.

struct RefusedLine {
  std::size_t line = 0;  // Of the page, from 0.
  std::string reason;    // A sentence.
};

// What happens to a session that exists already when a line describes one of the same client.
enum class ExistingSession : std::uint8_t {
  keep,     // It is not touched; the lines of its client are refused.
  replace,  // If its client is away, the imported session takes its place.
  // It gets the subscriptions and messages that it lacks, also while its client is connected. For a
  // client that has moved here before its data: it began this session without Session Present, so
  // what was in flight is sent as new.
  merge,
};

struct ImportReport {
  std::array<std::uint64_t, std::variant_size_v<Line>> imported{};  // By Line::index().
  std::uint64_t kept = 0;     // Lines for which the broker has something newer; merge only.
  std::uint64_t expired = 0;  // Messages whose Message Expiry Interval has run out meanwhile.
  std::vector<RefusedLine> refused;
};

class Importer {
 public:
  explicit Importer(ExistingSession existing) : on_existing_(existing) {}

  // The error says why nothing of the page was taken.
  Result<ImportReport> apply(Step& step, const std::vector<Line>& page);

 private:
  // Bodies stay for lines that name them later, as many as fit into this.
  static constexpr std::uint64_t kCachedBytesMax = 64'000'000;

  enum class Outcome : std::uint8_t { imported, expired, kept };
  struct KnownMessage {
    MessageId stored = MessageId::none;  // Its id here; none until a line names it.
    Instant expires_at = Instant::never();
    std::size_t size = 0;
    MessageRef body;  // Null if it is not kept any more.
  };

  Result<Outcome> import_line(Step& step, const HeaderLine& line);
  Result<Outcome> import_line(Step& step, const SessionLine& line);
  Result<Outcome> import_line(Step& step, const SubscriptionLine& line);
  Result<Outcome> import_line(Step& step, const MessageLine& line);
  Result<Outcome> import_line(Step& step, const QueuedLine& line);
  Result<Outcome> import_line(Step& step, const RetainedLine& line);
  Result<Outcome> import_line(Step& step, const WillLine& line);

  Result<void> remove_existing(Step& step, const SessionLine& line);
  Outcome merge(const Session& session);
  // Null: what the client has here stays as it is; merge only.
  Result<const Session*> session_of(const Step& step, std::string_view client) const;
  [[nodiscard]] bool is_imported(const Session& session) const;
  // Whether the client has begun this session here, and so knows nothing of old packet ids.
  [[nodiscard]] bool is_merged(const Step& step, const Session& session) const;
  void cache(const MessageRef& message);
  Result<KnownMessage*> find(MessageId id);
  // What the log knows of the message, stored now if this is its first mention.
  Result<MessageId> store(Step& step, KnownMessage& known, bool with_body);

  ExistingSession on_existing_;
  bool imported_before_ = false;                          // A session of the same file is here.
  std::unordered_map<SessionId, Instant> sessions_;       // Of this import; when each was opened.
  std::unordered_set<SessionId> merged_;                  // Those of them that were here before.
  std::unordered_map<MessageId, KnownMessage> messages_;  // By the id of the lines.
  std::deque<MessageId> cached_;                          // Those whose body is kept, oldest first.
  std::uint64_t cached_bytes_ = 0;
};

}  // namespace tandemq
