#include "server/pair/lost_tail.hpp"

#include "base/checksum.hpp"
#include "base/os/files.hpp"
#include "config/rule_text.hpp"
#include "failover/eligibility.hpp"
#include "storage/recovery/diverged.hpp"
#include "storage/recovery/set_aside.hpp"

#include <algorithm>
#include <optional>

namespace tandemq {
namespace {

constexpr const char* kPairingFile = "/pairing";
// A primary flushes each record within 100 ms, plus the time that its disk takes.
constexpr Milliseconds kUnflushedTimeMax = 1s;
constexpr std::string_view kFlushesReport = "flushed";
// The LSN in the file of a standby whose primary flushes before each acknowledgement.
constexpr Lsn kPrimaryFlushes = UINT64_MAX;

struct LastPairing {
  Position end;  // Its LSN is 0 if the node has continued alone. See also kPrimaryFlushes.
  NextMessageIds ids{};
};

std::string encode_pairing(const LastPairing& pairing) {
  std::string fields;
  Writer writer(fields);
  writer.u64(pairing.end.term.counter);
  writer.u64(pairing.end.term.node);
  writer.varint(pairing.end.lsn);
  writer.u64(pairing.end.chain);
  for (const auto& [lsn, id] : pairing.ids) {
    writer.varint(lsn);
    writer.varint(number(id));
  }
  std::string head;
  Writer(head).u64(checksum(fields));
  return head + fields;
}

LastPairing read_pairing(const std::string& data_dir) {
  const std::string bytes = read_file(data_dir + kPairingFile).value_or("");
  Reader reader(bytes);
  const std::uint64_t expected = reader.u64();
  if (!reader.ok() || checksum(ByteView(bytes).substr(sizeof expected)) != expected) return {};
  LastPairing pairing{{{reader.u64(), reader.u64()}, reader.varint(), reader.u64()}};
  while (reader.size() > 0) pairing.ids.push_back({reader.varint(), MessageId{reader.varint()}});
  return pairing;
}

// Returns whether each acknowledgement waits for at least the level `least`.
bool always_awaits(const Config& config, CommitLevel least) {
  const auto awaits = [least](std::optional<CommitLevel> level) {
    return !level || *level >= least;
  };
  return awaits(level_of(config.replication.mode)) &&
         std::ranges::all_of(config.acks, awaits, &AckRule::level) &&
         std::ranges::all_of(config.listeners, awaits, &ListenerConfig::ack);
}

// Returns when the record was sealed, or nothing if it cannot be read.
std::optional<Instant> sealed_at(const Store& store, Lsn lsn) {
  std::optional<Instant> at;
  static_cast<void>(store.read(lsn, [&at](Lsn, ByteView bytes) {
    if (const auto record = open_record(bytes)) at = record->at;
    return false;
  }));
  return at;
}

// Both nodes write a record at the same time, so a primary that crashes may lose its last records
// although the standby has them. With `flushed`, it has acknowledged none of them. A tail that is
// known to be committed, or too long to have awaited a flush, points to a reverted disk instead.
// A disk that ignores flushes, and loses less than that, looks like a crash.
bool was_lost_in_primary_crash(const LostTail& tail, const LastPairing& pairing) {
  if (pairing.end != Position{tail.end.term, kPrimaryFlushes, 0} ||
      tail.term_seen.node != tail.end.term.node || tail.committed > tail.fork)
    return false;
  const std::optional<Instant> first = sealed_at(tail.store, tail.fork + 1);
  const std::optional<Instant> last = sealed_at(tail.store, tail.end.lsn);
  return first && last && *first <= *last && *last - *first <= kUnflushedTimeMax;
}

// A primary with a standby in sync acknowledges only what that standby has. But a promotion that
// was forced proves nothing about the data of the new primary, and a primary that lacks this node's
// whole last term cannot have been its standby in that term.
bool may_be_acknowledged(const Config& config, const LostTail& tail, const LastPairing& pairing) {
  const TermHistory& terms = tail.state.terms();
  if (terms.empty() || tail.fork < terms.back().first || !config.follower.of.empty() ||
      tail.term_seen >= failover::next_term(tail.end.term, 0, true))
    return true;
  if (pairing.end == tail.end) return !always_awaits(config, CommitLevel::received);
  return !was_lost_in_primary_crash(tail, pairing);
}

// Returns a lower bound for the message ids in the tail.
MessageId first_id_after_fork(const LostTail& tail, const LastPairing& pairing) {
  Term term;
  for (const TermBegin& begin : tail.state.terms())
    if (begin.first <= tail.fork + 1) term = begin.term;
  MessageId first = first_message_id(term);
  if (pairing.end.term != term) return first;
  for (const auto& [lsn, id] : pairing.ids)
    if (lsn <= tail.fork) first = std::max(first, id);
  return first;
}

}  // namespace

Result<void> note_paired_end(const std::string& data_dir, const Store& store, const Position& end) {
  LastPairing pairing{end};
  static_cast<void>(store.read_table(Table::meta, [&](ByteView key, ByteView value) {
    if (const auto at = read_tables_meta(key, value))
      pairing.ids.emplace_back(at->position.lsn, at->next_message_id);
    return false;
  }));
  return replace_file(data_dir + kPairingFile, encode_pairing(pairing));
}

Result<void> note_alone(const std::string& data_dir, Term term, const NextMessageIds& ids) {
  return replace_file_unsynced(data_dir + kPairingFile, encode_pairing({{term, 0, 0}, ids}), 0600);
}

std::string commit_report(const Config& config) {
  return std::string(always_awaits(config, CommitLevel::flushed) ? kFlushesReport : "");
}

Result<void> note_following(const std::string& data_dir, Term term, std::string_view report) {
  const Lsn lsn = report == kFlushesReport ? kPrimaryFlushes : 0;
  return replace_file(data_dir + kPairingFile, encode_pairing({{term, lsn, 0}}));
}

Result<std::string> set_tail_aside(const std::string& data_dir, const Config& config,
                                   const LostTail& tail) {
  const std::string directory = data_dir + "/diverged";
  const LastPairing pairing = read_pairing(data_dir);
  const Lsn from = std::max(tail.fork + 1, tail.store.first_lsn());
  const SetAsideFacts facts{may_be_acknowledged(config, tail, pairing), from == tail.fork + 1,
                            first_id_after_fork(tail, pairing), &tail.state, &tail.store};
  const std::string full_copy = diverged_store_path(directory, tail.end);
  Result<std::string> path = full_copy;
  if (from <= tail.end.lsn) path = export_diverged(tail.store, from, tail.end, directory);
  if (!path) return path;
  Result<void> noted = set_aside(*path, facts);
  if (const SetAsideNote note = read_note(*path);
      noted && note.status == SetAsideNote::Status::unacknowledged && !is_missing(full_copy))
    noted = write_note(full_copy, note);
  return noted.map([&] { return *path; });
}

}  // namespace tandemq
