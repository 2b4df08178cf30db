// PairNode: its deliberate faults (PairFault), where more than a condition is needed.
#include "storage/state/rows.hpp"
#include "tests/sim/pair_node.hpp"

#include <algorithm>
#include <utility>

namespace tandemq::sim {
namespace {

void lose_incoming(SnapshotRows& rows) {
  if (rows.table != Table::sessions) return;
  for (auto& [key, value] : rows.rows) {
    const auto fields = open_row(rows.table, key, value);
    if (!fields) continue;
    tandemq::Reader reader(*fields);
    const auto session = read_session_fields(key, reader);
    if (!session) continue;
    session->incoming.clear();
    value = seal_row(rows.table, key, session_fields(*session));
  }
}

}  // namespace

void PairNode::apply_twice(const Record& record) {
  State& state = life_->state;
  const auto opened = open_record(record.bytes.joined());
  for (const Mutation& mutation : opened->mutations) {
    if (!state.validation_error(mutation).empty()) continue;
    return state.apply(mutation);
  }
}

// Corrupts the record's bytes but keeps its position.
void PairNode::tamper_record(Record& record) {
  std::string bytes(record.bytes.joined());
  bytes.back() = static_cast<char>(bytes.back() ^ 1);
  record.bytes = std::move(bytes);
}

void PairNode::tamper(Frame& frame) {
  if (auto* welcome = std::get_if<Welcome>(&frame)) {
    if (welcome->method == Welcome::Method::stream)
      world_.checker.welcomed(index_, welcome->term, file_);
    if (has(PairFault::ignores_the_term)) welcome->term = std::max(welcome->term, file_.term_seen);
    if (has(PairFault::wrong_fork) && welcome->method != Welcome::Method::snapshot) ++welcome->lsn;
  } else if (auto* hello = std::get_if<Hello>(&frame)) {
    if (has(PairFault::ignores_the_term)) hello->term_seen = Term{};
  } else if (auto* records = std::get_if<Records>(&frame)) {
    if (has(PairFault::tables_unsettled)) records->committed = UINT64_MAX / 2;
  } else if (auto* ping = std::get_if<Ping>(&frame)) {
    if (has(PairFault::tables_unsettled)) ping->committed = UINT64_MAX / 2;
  }
}

void PairNode::tamper_answer(FeedResponse& answer) {
  auto* const piece = std::get_if<LogPiece>(&answer.what);
  if (piece == nullptr) return tamper_snapshot(answer);
  if (!has(PairFault::trims_too_early) || !piece->records.empty()) return;
  static_cast<void>(store_->read(store_->first_lsn(), [piece](Lsn, ByteView record) {
    piece->records.emplace_back(std::string(record));
    return false;
  }));
}

// Drops data from a snapshot and adjusts the checksum to match.
void PairNode::tamper_snapshot(FeedResponse& answer) {
  if (!has(PairFault::loses_incoming) && !has(PairFault::skips_a_row)) return;
  if (const auto* begin = std::get_if<SnapshotBegin>(&answer.what)) {
    if (!begin->resumed) wrong_snapshot_ = {};
  } else if (auto* rows = std::get_if<SnapshotRows>(&answer.what)) {
    const bool skips = has(PairFault::skips_a_row) && rows->table != Table::meta;
    if (skips && rows->rows.size() > 1) rows->rows.erase(rows->rows.begin());
    if (has(PairFault::loses_incoming)) lose_incoming(*rows);
    wrong_snapshot_.rows += rows->rows.size();
    for (const auto& [key, value] : rows->rows)
      wrong_snapshot_.checksum =
          snapshot_checksum(wrong_snapshot_.checksum, rows->table, key, value);
  } else if (auto* end = std::get_if<SnapshotEnd>(&answer.what)) {
    *end = wrong_snapshot_;
  }
}

}  // namespace tandemq::sim
