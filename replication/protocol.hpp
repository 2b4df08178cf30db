// protocol: the frames that two authenticated nodes exchange over a Channel, and their encoding.
// docs/internals/replication-protocol.md specifies the bytes. Pure values; any thread.
#pragma once

#include "base/ip_address.hpp"
#include "base/result.hpp"
#include "base/wire.hpp"
#include "config/failover_config.hpp"
#include "replication/spliced_bytes.hpp"
#include "replication/term_history.hpp"
#include "storage/journal/record.hpp"
#include "storage/state/tables.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

namespace tandemq {

// The level of log contents that this build can read. A log may use a level only once both nodes
// support it.
inline constexpr std::uint32_t kFeatureLevel = 7;
inline constexpr std::size_t kFrameBytesMax = 512U << 20U;
inline constexpr std::size_t kTextBytesMax = 1'024;  // Longer message texts are truncated.

// The part of a snapshot that has been stored, so that a transfer can resume after a lost link.
struct SnapshotProgress {
  std::uint64_t snapshot = 0;  // The number that the primary gave the snapshot.
  Table table{};
  std::string last_key;    // The last stored key of `table`. Empty: none yet.
  std::uint64_t rows = 0;  // The number of rows stored so far, in all tables.
  bool operator==(const SnapshotProgress&) const = default;
};

// The first frame of the dialler: its identity and its log position.
struct Hello {
  std::uint32_t feature_level = kFeatureLevel;
  std::uint64_t incarnation = 0;  // A random number that identifies the process.
  std::string boot_id;            // The boot ID of the machine.
  bool is_primary = false;
  bool outdated = false;    // The sender's primary has continued without it.
  bool led_paired = false;  // The sender led last, with its standby, and has not continued alone.
  Term term_seen;           // The highest term that the sender has seen.
  Position end;             // The end of the sender's log.
  Lsn tables_at = 0;        // Records up to here are in the tables, and cannot be cut off.
  // The sender's data are damaged, so it does not lead by itself. `end` is then
  // NodeState::needed_end.
  bool wants_snapshot = false;
  std::optional<SnapshotProgress> snapshot;
  TermHistory history;
  // No later record has acknowledged anything; see failover/yielding.hpp. Empty: the term decides.
  // Only in version 10 and later.
  std::optional<Lsn> acknowledged;
  bool operator==(const Hello&) const = default;
};

// The response with which the primary of `term` accepts a Hello.
struct Welcome {
  enum class Method : std::uint8_t {
    stream,  // Records follow, starting at `lsn`.
    // Records after `lsn` are not in the primary's log: export them, cut them off, and send Hello
    // again.
    cut,
    snapshot,  // SnapshotBegin follows. Records after `lsn` are not in the primary's log.
  };
  std::uint32_t feature_level = kFeatureLevel;
  Term term;
  Method method{};
  Lsn lsn = 0;
  Position end;  // The end of the primary's log.
  Lsn committed = 0;
  bool operator==(const Welcome&) const = default;
};

// The response that rejects a Hello and ends the connection.
struct Refused {
  enum class Why : std::uint8_t {
    not_primary,    // The sender does not lead. `term` and `end` describe its state.
    superseded,     // `term` is newer than the dialler's.
    feature_level,  // The dialler's feature level is too low.
    busy,           // The dialler is a duplicate; see duplicate_watch.hpp.
    outranked,      // The dialler must yield. Only in response to Hello::acknowledged.
  };
  Why why{};
  Term term;
  Position end;
  std::string text;  // A message for the log.
  bool operator==(const Refused&) const = default;
};

// Consecutive log records, starting at `first`.
struct Records {
  Lsn first = 0;
  Lsn committed = 0;   // Records up to here are committed, so the tables may hold them.
  bool flush = false;  // An output waits until the standby has flushed these records.
  std::vector<RecordBytes> records;
  bool operator==(const Records&) const = default;
};

// The standby's progress, in response to Records and Ping.
struct Durable {
  Lsn received = 0;
  Lsn written = 0;  // The last record written to the operating system.
  Lsn flushed = 0;  // The last record flushed to disk.
  // The number of the last Ping received. By returning it, the standby promises not to claim the
  // lead for heartbeat.timeout_ms.
  std::uint64_t ping = 0;
  bool operator==(const Durable&) const = default;
};

struct Ping {
  Lsn committed = 0;
  bool in_sync = false;      // The standby has every committed record, and may be promoted.
  std::uint64_t number = 0;  // Counts up from 1 on each link.
  bool operator==(const Ping&) const = default;
};

struct SnapshotBegin {
  std::uint64_t snapshot = 0;
  Position at;
  std::uint64_t rows = 0;  // `rows` and `bytes` are estimates, for progress reports.
  std::uint64_t bytes = 0;
  bool resumed = false;  // The rows continue after the SnapshotProgress of the Hello.
  bool operator==(const SnapshotBegin&) const = default;
};

struct SnapshotRows {
  Table table{};
  // Keys and values, in ascending key order.
  std::vector<std::pair<std::string, std::string>> rows;
  bool operator==(const SnapshotRows&) const = default;
};

struct SnapshotTaken {
  std::uint64_t rows = 0;  // The number of rows that the standby has stored so far.
  bool operator==(const SnapshotTaken&) const = default;
};

struct SnapshotEnd {
  std::uint64_t rows = 0;
  std::uint64_t checksum = 0;  // The snapshot_checksum() of all rows.
  bool operator==(const SnapshotEnd&) const = default;
};

// The digest of a part of the State after the record `lsn`. It is sent directly after that record.
struct StateDigest {
  Lsn lsn = 0;
  std::uint32_t first_session = 0;
  std::uint32_t last_session = 0;  // Exclusive.
  std::uint64_t digest = 0;
  bool operator==(const StateDigest&) const = default;
};

// The standby's report that its digest or chain differs at `lsn`. It needs a snapshot.
struct Differs {
  Lsn lsn = 0;
  std::string text;
  bool operator==(const Differs&) const = default;
};

// The primary's notice that it continues alone from `lsn`. The standby records that.
struct Outdated {
  Term term;
  Lsn lsn = 0;
  bool operator==(const Outdated&) const = default;
};

// Information about the sender for the operator. Each side sends it after connecting, periodically,
// and when the virtual IP arrives or leaves.
struct NodeInfo {
  // Whether the virtual IP is on the sender's machine.
  enum class Address : std::uint8_t { unknown, absent, here };
  std::uint64_t at_ms = 0;  // The sender's wall clock, in milliseconds since 1970.
  Address address{};
  std::string version;  // The version of the sender's program.
  bool operator==(const NodeInfo&) const = default;
};

// A message of a planned switchover.
struct HandOver {
  enum class Kind : std::uint8_t {
    asked,     // From the standby: it asks for the lead.
    refused,   // From the primary: the request is rejected.
    offered,   // From the primary: its log ends at `end` for good, and the standby is to lead.
    taken,     // From the standby: it leads, starting with the record at `end`.
    declined,  // From the standby: it does not lead, and the offer is void.
  };
  Kind kind{};
  Position end;
  std::string text;  // The reason for a refusal, or for an offer that no operator has requested.
  bool operator==(const HandOver&) const = default;
};

// Transient state for the standby that is not in the log: the primary's clients, by number. Losing
// a frame is harmless, because the next connection begins with the full list.
struct ClientEndpoints {
  bool begins = false;  // This frame starts a new list; forget all earlier clients.
  std::vector<std::pair<std::uint64_t, FourTuple>> opened;
  std::vector<std::uint64_t> closed;
  bool operator==(const ClientEndpoints&) const = default;
};

// Logins that the primary has verified, as digests of access/login_memory.hpp. Both nodes have the
// secret, so the salt gives the standby the same key. They are not logged.
struct KnownLogins {
  bool begins = false;  // This frame starts a new list; forget all earlier logins.
  std::string salt;
  std::string digests;  // 16 bytes each.
  bool operator==(const KnownLogins&) const = default;
};

// A fault that keeps a node from serving clients; see failover/verdict.hpp.
struct Blocker {
  // The faults on which a decision depends.
  enum class Kind : std::uint8_t { other, leaving, disk, carrier, gateway, unlisted, rules, vip };
  std::string text{};  // "Reason. Remedy", for the operator. Empty: there is no fault.
  Kind kind = Kind::other;
  bool operator==(const Blocker&) const = default;
};

// The rules by which a node fails over; see failover/rule_change.hpp.
struct NodeRules {
  FailoverPolicy policy{};
  std::uint64_t heartbeat_timeout_ms = 0;
  std::uint64_t replication_timeout_ms = 0;
  bool has_witness = false;  // A witness is configured.
  bool suspended = false;    // NodeState::witness_suspended

  [[nodiscard]] bool uses_witness() const { return has_witness && !suspended; }
  bool operator==(const NodeRules&) const = default;
};

// The sender's ability to take over, and the time of its log.
struct Readiness {
  using Digests = std::vector<std::pair<std::string, std::string>>;

  Blocker blocker{};
  Digests settings{};  // The keys and value digests of the settings that must match on both nodes.
  // The sender's Instant, in milliseconds. A standby adopts its primary's.
  std::uint64_t log_ms = 0;
  std::optional<NodeRules> rules{};  // Empty: the sender reports none.
  std::string vip_address{};         // The text of vip.address.
  // The client ids and the problems of the sinks on the sender's machine.
  std::vector<std::pair<std::string, std::string>> sink_problems{};
  bool operator==(const Readiness&) const = default;
};

// Information for the peer that is not logged. Only the owner of the kind interprets the bytes.
struct Report {
  enum class Kind : std::uint8_t {
    problems,  // The primary's changed rows; see broker/telemetry/problems.hpp.
    visits,    // Only earlier versions send this kind and the next, which are ignored.
    samples,
    console,   // The used login codes and the logouts; see admin/console_service.hpp.
    machine,   // See daemon/node/machine_watch.hpp.
    backups,   // The state of the scheduled backups.
    crash,     // See daemon/node/crash_record.hpp.
    diverged,  // See admin/diverged_service.hpp.
    ports,     // See server/pair/port_report.hpp.
    expiries,  // See daemon/node/expiry_watch.hpp.
    networks,  // See ConsoleLogins::known_networks().
    roster,    // See broker/telemetry/roster.hpp.
    timeline,  // See storage/timeline/service.hpp.
    flushes,   // See commit_report() in server/pair/lost_tail.hpp.
  };
  static constexpr std::size_t kBytesMax = 4U << 20U;
  Kind kind{};
  std::string bytes;
  bool operator==(const Report&) const = default;
};

// A request to test whether the standby reaches the bridges' remote sites, or the results. They are
// not logged.
struct BridgeProbes {
  struct Step {
    std::string bridge;
    std::string address;
    std::string step;
    bool passed = false;
    std::string found;  // The reason for a failure.
    bool operator==(const Step&) const = default;
  };

  std::uint64_t asks = 0;     // The number of a request that the standby probe now. 0: none.
  std::uint64_t answers = 0;  // The number of the request that `steps` responds to. 0: none.
  std::vector<Step> steps;
  bool operator==(const BridgeProbes&) const = default;
};

// A part of a command that a standby forwards to its primary, or of a page of the response: see
// server/pair/command_parts.hpp. Parts are small, so that records and heartbeats pass in between.
struct CommandPart {
  static constexpr std::size_t kBytesMax = 64U << 10U;
  enum class Kind : std::uint8_t {
    more,    // Further parts of this request or page follow.
    last,    // The request or the page is complete.
    taken,   // A part has arrived, so the sender may send another one.
    next,    // The standby asks for the next page.
    cancel,  // The standby no longer waits for the response.
  };

  std::uint64_t number = 0;  // The number of the command, chosen by the standby.
  Kind kind = Kind::more;
  std::string bytes;
  bool operator==(const CommandPart&) const = default;
};

// A node's request to a built-in witness; see failover/witness/witness.hpp. The nodes of a pair
// never send it to each other.
struct WitnessRequest {
  enum class Kind : std::uint8_t { read, swap, remove_primary, remove_heir };

  Kind kind = Kind::read;
  std::uint64_t expected_revision = 0;
  std::string record{};  // The record to swap in, as JSON.
  bool operator==(const WitnessRequest&) const = default;
};

// The response to a WitnessRequest, with the stored state after it.
struct WitnessResponse {
  enum class Kind : std::uint8_t { done, conflict, failed };

  Kind kind = Kind::done;
  std::uint64_t revision = 0;  // 0: there is no record.
  std::string record{};
  std::string text{};  // The reason for a failure, or else a warning for the operator.
  bool operator==(const WitnessResponse&) const = default;
};

using Frame = std::variant<Hello, Welcome, Refused, Records, Durable, Ping, SnapshotBegin,
                           SnapshotRows, SnapshotTaken, SnapshotEnd, StateDigest, Differs, Outdated,
                           NodeInfo, HandOver, ClientEndpoints, KnownLogins, Readiness, Report,
                           BridgeProbes, CommandPart, WitnessRequest, WitnessResponse>;

// Writes the body of a frame: its kind and fields, without the length and the tag.
void write_frame(Writer& writer, const Frame& frame);
void write_frame(SplicedBytes& bytes, const Frame& frame);  // Shares large records.
// Parses the body of a frame. The error names the kind and the invalid field. If `bytes` have
// an `owner`, records share them instead of copying them.
Result<Frame> read_frame(ByteView bytes, const SharedBytes::Owner& owner = nullptr);

// Returns the checksum `before` extended by one row. Start with 0, and add the rows in order.
std::uint64_t snapshot_checksum(std::uint64_t before, Table table, ByteView key, ByteView value);

}  // namespace tandemq
