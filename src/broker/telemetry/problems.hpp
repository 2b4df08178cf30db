// Problems: what is wrong with clients, addresses and topics, one row for each kind and culprit.
// broker/telemetry/problem_rules.hpp says what is a problem and in which words. Each kind has its
// own space, and a new row replaces the one that was seen least recently, so messages push out no
// row. The standby gets copies, since a failover is when people look. At most about 10 MB, usually
// some kilobytes. Owned by the broker's BrokerContext, before that by the node; core thread.
#pragma once

#include "base/time.hpp"
#include "base/wire.hpp"
#include "broker/telemetry/problem_rules.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace tandemq {

// Seen once, or `count` times. Texts are cut to Problems::kTextMax.
struct ProblemObservation {
  ProblemKind kind{};
  std::string_view subject;    // See ProblemKind.
  std::string_view address{};  // Of the client, with its port.
  std::string_view detail{};
  std::string_view other{};
  std::uint64_t count = 1;
};

struct Problem {
  ProblemKind kind{};
  std::string subject;
  std::string address;  // Without its port.
  std::string detail;
  std::string other;
  Instant since;
  Instant last;
  std::uint64_t count = 0;
  bool confirmed = false;  // It was seen as often as its rule asks.
  bool resolved = false;
  std::uint64_t others = 0;  // See first_of_each_kind().

  [[nodiscard]] bool is_open() const { return confirmed && !resolved; }
};

std::string finding_of(const Problem& problem);
std::string remedy_of(const Problem& problem);

// One cause often has many culprits: all devices that lack a certificate, for example. So that they
// do not hide other problems, only three of each kind are left; the last one counts the others.
// Effects of other problems are left out.
std::vector<Problem> first_of_each_kind(const std::vector<Problem>& all);

class Problems {
 public:
  static constexpr std::size_t kRowsMax = 100;        // Of each kind.
  static constexpr std::size_t kCandidatesMax = 500;  // Of each kind, not seen often enough yet.
  static constexpr std::size_t kTextMax = 160;        // Bytes of each text of a row.
  static constexpr std::uint64_t kShownLines = 10;    // Of a client, before any is hidden.

  // What a row keeps of a text.
  static std::string_view cut(std::string_view text) { return text.substr(0, kTextMax); }

  void record(const ProblemObservation& observed, Instant now);

  enum class Change : std::uint8_t { began, continues, ended };
  struct Update {
    Change change{};
    Problem problem;
  };
  // To be called about every half a second: what the log should say. A problem that goes on is
  // reported once a minute if it hides lines of the log.
  std::vector<Update> poll(Instant now);

  // Whether it was seen and is not over.
  [[nodiscard]] bool is_open(ProblemKind kind, std::string_view subject) const;
  // The problem has become another one. Its end is not logged.
  void end(ProblemKind kind, std::string_view subject);
  // Its cause is gone: the next poll() ends it, unless it is seen again before.
  void resolve(ProblemKind kind, std::string_view subject);
  // The problems of this kind that go on.
  [[nodiscard]] std::vector<Problem> open(ProblemKind kind) const;
  // Whether the log need not have a line for each connection of the client.
  [[nodiscard]] bool hides_connections(std::string_view client_id) const;
  // All problems: open ones before those that are over, the worst first.
  [[nodiscard]] std::vector<Problem> list() const;
  // The one that was seen most often at this address, without its port; null: none.
  [[nodiscard]] const Problem* worst_at(ProblemKind kind, std::string_view host) const;
  // By kind: open problems, and sightings since the start.
  using Counts = std::array<std::uint64_t, kProblemKinds>;
  [[nodiscard]] Counts open_counts() const;
  [[nodiscard]] const Counts& seen_counts() const { return seen_; }

  // ---- For the standby.
  void share_all() { shared_ = 0; }
  // Rows that have changed since the last call, as many as fit.
  std::string take_unshared(std::size_t bytes_max);
  void apply_shared(ByteView rows);

 private:
  struct Row {
    Problem problem;
    std::uint64_t window_count = 0;
    Instant window;             // Began then.
    Instant reported;           // In the log.
    std::uint64_t changed = 0;  // See changes_.
    bool resolve_pending = false;
  };
  using Rows = std::map<std::string, Row, std::less<>>;  // By subject.

  void make_room(Rows& rows, bool confirmed);
  void touch(Row& row) { row.changed = ++changes_; }

  std::array<Rows, kProblemKinds> rows_;
  Counts seen_{};
  std::uint64_t changes_ = 0;
  std::uint64_t shared_ = 0;  // Changes up to here.
};

}  // namespace tandemq
