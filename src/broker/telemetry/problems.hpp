// Problems tracks what is wrong with clients, addresses and topics, with one row per kind and
// subject. broker/telemetry/problem_rules.hpp defines the thresholds and the texts. Each kind has
// its own space, in which a new row replaces the least recently observed one, so message traffic
// pushes out no row. The standby gets copies, because operators look for problems after a failover.
// It usually takes a few kilobytes, and at most about 10 MB. Part of ClientNotes; core thread.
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

// One or `count` occurrences of a problem. The texts are truncated to Problems::kTextMax.
struct ProblemObservation {
  ProblemKind kind{};
  std::string_view subject;    // See ProblemKind.
  std::string_view address{};  // The client's address with its port.
  std::string_view detail{};
  std::string_view other{};
  std::uint64_t count = 1;
};

struct Problem {
  ProblemKind kind{};
  std::string subject;
  std::string address;  // The client's address without its port.
  std::string detail;
  std::string other;
  Instant since;
  Instant last;
  std::uint64_t count = 0;
  bool confirmed = false;  // Whether it was observed as often as its rule requires.
  bool resolved = false;
  std::uint64_t others = 0;  // The omitted problems of this kind, see first_of_each_kind().
  bool is_copy = false;      // Whether the row was received from a primary since the problem began.
  bool may_persist = false;  // Whether its end is no proof of a repair. Only set in the timeline.

  [[nodiscard]] bool is_open() const { return confirmed && !resolved; }
};

// Returns the description of the problem for the operator, with its fields filled in.
std::string finding_of(const Problem& problem);
// Returns the advice on how to fix the problem, with its fields filled in.
std::string remedy_of(const Problem& problem);

// Returns whether a node observes this kind on its own machine, in either role. The subject is then
// that node.
bool is_about_machine(ProblemKind kind);

// Serializes a problem for the peer or the timeline.
std::string encode_problem(const Problem& problem);
// Parses a sequence of encoded problems, up to the first malformed one. Skips unknown kinds.
std::vector<Problem> decode_problems(ByteView bytes);

// Returns the subject of ProblemKind::handshakes_fail for a port number.
std::string port_subject(std::string_view port);

// Returns the first three problems of each kind; Problem::others of the third counts the rest. One
// cause often affects many subjects, such as all devices that lack a certificate, and they must not
// hide other problems. Omits problems that are effects of others, and the failed handshakes of
// single addresses on a port where most handshakes fail.
std::vector<Problem> first_of_each_kind(const std::vector<Problem>& all);

class Problems {
 public:
  static constexpr std::size_t kRowsMax = 100;        // The most confirmed rows per kind.
  static constexpr std::size_t kCandidatesMax = 500;  // The most unconfirmed rows per kind.
  static constexpr std::size_t kTextMax = 160;        // The most bytes in each text of a row.
  // The connections of a client that are logged before any is hidden.
  static constexpr std::uint64_t kShownLines = 10;

  // Returns the first kTextMax bytes of the text, which is what a row keeps.
  static std::string_view cut(std::string_view text) { return text.substr(0, kTextMax); }

  // Records an observation, and opens the problem once its rule's threshold is reached.
  void record(const ProblemObservation& observed, Instant now);

  enum class Change : std::uint8_t { began, continues, ended };
  struct Update {
    Change change{};
    Problem problem;
  };
  // Resolves problems that have ended, and returns the changes to log. An open problem that hides
  // log lines is repeated once a minute. Call it about twice a second.
  std::vector<Update> poll(Instant now);

  // Returns whether the problem is confirmed and not resolved.
  [[nodiscard]] bool is_open(ProblemKind kind, std::string_view subject) const;
  // Returns whether `kind` is a warning, and the problem that it warns of is open for `subject`.
  // Neither the timeline nor an alert calls such a warning resolved.
  [[nodiscard]] bool has_come_true(ProblemKind kind, std::string_view subject) const {
    return warned_of(kind) != ProblemKind::count && is_open(warned_of(kind), subject);
  }
  // Resolves a problem at once without logging it, because it has turned into another one.
  void end(ProblemKind kind, std::string_view subject);
  // Lets the next poll() resolve the problem, unless it is observed again first.
  void resolve(ProblemKind kind, std::string_view subject);
  // Forgets the observations that have not yet opened the problem.
  void reset_count(ProblemKind kind, std::string_view subject);
  // Returns the open problems of this kind.
  [[nodiscard]] std::vector<Problem> open(ProblemKind kind) const;
  // Returns whether an open problem already reports this client, so that the log may omit its
  // connects and disconnects.
  [[nodiscard]] bool hides_connections(std::string_view client_id) const;
  // Returns all confirmed problems: open ones, worst first, then resolved ones, latest first.
  [[nodiscard]] std::vector<Problem> list() const;
  // Returns the most frequent problem of this kind at an address without its port, or null.
  [[nodiscard]] const Problem* worst_at(ProblemKind kind, std::string_view host) const;
  // A number for each kind: open problems, or observations since the start.
  using Counts = std::array<std::uint64_t, kProblemKinds>;
  [[nodiscard]] Counts open_counts() const;
  [[nodiscard]] const Counts& seen_counts() const { return seen_; }

  // Marks all rows as changed, so that a new standby gets them.
  void share_all() { shared_ = 0; }
  // Returns about `bytes_max` bytes of the changed rows that the standby lacks, serialized, and
  // marks them as sent. The result is empty if there are none.
  std::string take_unshared(std::size_t bytes_max);
  // Stores the result of the primary's take_unshared(). Skips unknown kinds.
  void apply_shared(ByteView rows);

 private:
  struct Row {
    Problem problem;
    std::uint64_t window_count = 0;
    Instant window;             // The start of the period that window_count covers.
    Instant reported;           // The time when it was last logged.
    std::uint64_t changed = 0;  // The value of changes_ at its last change.
    bool resolve_pending = false;
  };
  using Rows = std::map<std::string, Row, std::less<>>;  // By subject.

  static void make_room(Rows& rows, bool confirmed, Instant now);
  void touch(Row& row) { row.changed = ++changes_; }

  std::array<Rows, kProblemKinds> rows_;
  Counts seen_{};
  std::uint64_t changes_ = 0;
  std::uint64_t shared_ = 0;  // The last change that the standby has been sent.
};

}  // namespace tandemq
