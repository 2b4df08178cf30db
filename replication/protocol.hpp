// Protocol: the frames that two authenticated nodes exchange (channel.hpp), as values and as bytes.
// README.md of this directory draws the bytes. Nothing here decides anything. Pure values.
#pragma once

#include "base/ip_address.hpp"
#include "base/result.hpp"
#include "base/wire.hpp"
#include "journal/record.hpp"
#include "replication/term_history.hpp"
#include "session/tables.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

namespace tandemq {

// What a node can follow. A log may hold what belongs to its level only after both can read it.
inline constexpr std::uint32_t kFeatureLevel = 7;
inline constexpr std::size_t kFrameBytesMax = 512U << 20U;
inline constexpr std::size_t kTextBytesMax = 1'024;  // Of a sentence; a longer one is cut.

// How far a snapshot has come, so that it can go on after the link was lost.
struct SnapshotProgress {
  std::uint64_t snapshot = 0;  // Its number, of the node that makes it.
  Table table{};
  std::string last_key;    // Of that table; empty: none of it yet.
  std::uint64_t rows = 0;  // All rows so far.
  bool operator==(const SnapshotProgress&) const = default;
};

// The first frame of the dialler: its identity and its log position.
struct Hello {
  std::uint32_t feature_level = kFeatureLevel;
  std::uint64_t incarnation = 0;  // Random, of the process.
  std::string boot_id;            // Of the machine.
  bool is_primary = false;
  bool outdated = false;    // Its primary went on without it.
  bool led_paired = false;  // It led last, with its standby, and has not gone on alone.
  Term term_seen;           // The highest one.
  Position end;             // Of its log.
  Lsn tables_at = 0;        // What is up to here cannot be cut.
  // Its data are damaged, so it does not lead by itself. `end` is then NodeState::needed_end.
  bool wants_snapshot = false;
  std::optional<SnapshotProgress> snapshot;
  TermHistory history;
  bool operator==(const Hello&) const = default;
};

// What the primary of `term` makes of a Hello.
struct Welcome {
  enum class Method : std::uint8_t {
    stream,  // Records from `lsn` on follow.
    cut,     // What is behind `lsn` is not in our log: export it, cut it off, and say Hello again.
    snapshot,  // SnapshotBegin follows. What is behind `lsn` is not in our log.
  };
  std::uint32_t feature_level = kFeatureLevel;
  Term term;
  Method method{};
  Lsn lsn = 0;
  Position end;  // Of the primary's log.
  Lsn committed = 0;
  bool operator==(const Welcome&) const = default;
};

// The end of the connection, and why.
struct Refused {
  enum class Why : std::uint8_t {
    not_primary,    // `term` and `end` say what this node knows.
    superseded,     // `term` is newer than yours.
    feature_level,  // Yours is below ours.
    busy,           // Another standby is connected.
  };
  Why why{};
  Term term;
  Position end;
  std::string text;  // A sentence for the log.
  bool operator==(const Refused&) const = default;
};

// Of the log, in order, the first one at `first`.
struct Records {
  Lsn first = 0;
  Lsn committed = 0;   // Everything up to it is settled: the tables may hold it.
  bool flush = false;  // An output waits until they are on the standby's disk.
  std::vector<SharedText> records;
  bool operator==(const Records&) const = default;
};

// How far the standby is. The answer to Records and Ping.
struct Durable {
  Lsn received = 0;
  Lsn written = 0;  // To its operating system.
  Lsn flushed = 0;  // To its disk.
  // Of the last Ping: a standby that has answered it does not claim for heartbeat.timeout_ms.
  std::uint64_t ping = 0;
  bool operator==(const Durable&) const = default;
};

struct Ping {
  Lsn committed = 0;
  bool in_sync = false;      // The standby has all that was ever committed: it may be promoted.
  std::uint64_t number = 0;  // Of this link; the first one is 1.
  bool operator==(const Ping&) const = default;
};

struct SnapshotBegin {
  std::uint64_t snapshot = 0;
  Position at;
  std::uint64_t rows = 0;  // About, for the progress.
  std::uint64_t bytes = 0;
  bool resumed = false;  // Rows go on behind the SnapshotProgress of the Hello.
  bool operator==(const SnapshotBegin&) const = default;
};

struct SnapshotRows {
  Table table{};
  std::vector<std::pair<std::string, std::string>> rows;  // Key and value; keys rise.
  bool operator==(const SnapshotRows&) const = default;
};

struct SnapshotTaken {
  std::uint64_t rows = 0;  // Since the beginning.
  bool operator==(const SnapshotTaken&) const = default;
};

struct SnapshotEnd {
  std::uint64_t rows = 0;
  std::uint64_t checksum = 0;  // snapshot_checksum() of all of them.
  bool operator==(const SnapshotEnd&) const = default;
};

// Of a part of the State as it is behind the record `lsn`; sent right behind it.
struct StateDigest {
  Lsn lsn = 0;
  std::uint32_t first_session = 0;
  std::uint32_t last_session = 0;  // Not included.
  std::uint64_t digest = 0;
  bool operator==(const StateDigest&) const = default;
};

// The standby has found another digest at `lsn`, or another chain. It needs a snapshot.
struct Differs {
  Lsn lsn = 0;
  std::string text;
  bool operator==(const Differs&) const = default;
};

// The primary goes on alone from `lsn`; the standby writes that down.
struct Outdated {
  Term term;
  Lsn lsn = 0;
  bool operator==(const Outdated&) const = default;
};

// What an operator wants to know of the other node; each side says it when they have met, now and
// then, and when the address has come or gone.
struct NodeInfo {
  enum class Address : std::uint8_t { unknown, absent, here };  // The virtual one, on its machine.
  std::uint64_t at_ms = 0;  // What its clock says: milliseconds since 1970.
  Address address{};
  std::string version;  // Of its program.
  bool operator==(const NodeInfo&) const = default;
};

// What the two say to each other when the leadership moves by plan.
struct HandOver {
  enum class Kind : std::uint8_t {
    asked,     // The standby: its operator wants it to lead.
    refused,   // The primary: not now.
    offered,   // The primary: my log ends at `end`, nothing comes behind it: lead.
    taken,     // The standby: I lead, and begin with the record at `end`.
    declined,  // The standby: I do not lead, and `offered` is void.
  };
  Kind kind{};
  Position end;
  std::string text;  // Why not: a sentence.
  bool operator==(const HandOver&) const = default;
};

// Transient state for the standby that is not in the log: the primary's clients, by number. Losing
// a frame is harmless, because the next connection begins with the full list.
struct ClientEndpoints {
  bool begins = false;  // Those of before are gone.
  std::vector<std::pair<std::uint64_t, FourTuple>> opened;
  std::vector<std::uint64_t> closed;
  bool operator==(const ClientEndpoints&) const = default;
};

// Logins that the primary has verified, as digests of access/login_memory.hpp. Both nodes have the
// secret, so the salt gives the standby the same key. In no log either.
struct KnownLogins {
  bool begins = false;  // Those of before are void.
  std::string salt;
  std::string digests;  // 16 bytes each.
  bool operator==(const KnownLogins&) const = default;
};

// What an operator should know of the other node before it is needed, and the time of its log.
struct Readiness {
  using Digests = std::vector<std::pair<std::string, std::string>>;

  std::string blocker;       // Why this node could not serve clients: a sentence; empty: it could.
  Digests settings;          // Of those that both nodes should have alike, by their keys.
  std::uint64_t log_ms = 0;  // Its now(), see Instant: a standby goes by that of its primary.
  bool operator==(const Readiness&) const = default;
};

// What the primary has seen of its clients, so that it is known after a failover too: rows of
// broker/telemetry/problems.hpp and broker/telemetry/connection_history.hpp, which have changed. In
// no log either.
struct ClientTelemetry {
  std::string problems;
  std::string visits;
  bool operator==(const ClientTelemetry&) const = default;
};

// What the web console needs on both nodes: it goes on after a failover. In no log either.
struct ConsoleUpdate {
  std::string samples;              // Of broker/telemetry/samples.hpp: new ones of the primary.
  std::uint64_t ended_ms = 0;       // Sessions that began until then have ended; 0: nothing new.
  std::vector<std::uint64_t> used;  // Codes that are good no more.
  bool operator==(const ConsoleUpdate&) const = default;
};

// Whether a standby reaches the other sites of the bridges, see pair/bridge_probe.hpp. In no log
// either.
struct BridgeProbes {
  struct Step {
    std::string bridge;
    std::string address;
    std::string step;
    bool passed = false;
    std::string found;  // Why not.
    bool operator==(const Step&) const = default;
  };

  std::uint64_t asks = 0;     // The number of a question: the standby is to try now. 0: none.
  std::uint64_t answers = 0;  // The question that the steps answer; 0: none.
  std::vector<Step> steps;
  bool operator==(const BridgeProbes&) const = default;
};

// The last results of `doctor` on the machine of the sender, for the console. In no log and no
// State.
struct DoctorFindings {
  std::string findings;  // See admin/monitoring/findings.hpp; empty: none.

  bool operator==(const DoctorFindings&) const = default;
};

// A part of a command that a standby forwards to its primary, or of a page of the answer: see
// pair/command_parts.hpp. Parts are small, so that records and heartbeats pass in between.
struct CommandPart {
  static constexpr std::size_t kBytesMax = 64U << 10U;
  enum class Kind : std::uint8_t {
    more,    // Further parts of this request or page follow.
    last,    // The request or the page is complete.
    taken,   // A part has arrived, so the sender may send another one.
    next,    // The standby asks for the next page.
    cancel,  // The standby no longer waits for the answer.
  };

  std::uint64_t number = 0;  // Of the command; the standby chooses it.
  Kind kind = Kind::more;
  std::string bytes;
  bool operator==(const CommandPart&) const = default;
};

using Frame =
    std::variant<Hello, Welcome, Refused, Records, Durable, Ping, SnapshotBegin, SnapshotRows,
                 SnapshotTaken, SnapshotEnd, StateDigest, Differs, Outdated, NodeInfo, HandOver,
                 ClientEndpoints, KnownLogins, Readiness, ClientTelemetry, ConsoleUpdate,
                 BridgeProbes, DoctorFindings, CommandPart>;

// The kind and the fields: what stands between the length and the tag of a frame.
void write_frame(Writer& writer, const Frame& frame);
// The error says which kind and which field.
Result<Frame> read_frame(ByteView bytes);

// Of rows in their order; begins with 0.
std::uint64_t snapshot_checksum(std::uint64_t before, Table table, ByteView key, ByteView value);

}  // namespace tandemq
