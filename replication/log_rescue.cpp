#include "replication/log_rescue.hpp"

#include "replication/catch_up.hpp"
#include "storage/store/wal.hpp"

#include <algorithm>
#include <memory>
#include <tuple>
#include <utility>

namespace tandemq {
namespace {

constexpr std::size_t kRescueFrameBytes = 64U << 10U;  // Small enough for a slow link.
constexpr std::size_t kRescueCallBytes = 4U << 20U;    // The peer reconnects for more.

}  // namespace

LogRescue::Log log_of(const Store& store) {
  return {std::bind_front(&Store::read, &store), store.first_lsn(), store.last_lsn(), false};
}

LogRescue::Log log_in(const std::string& directory, ReadAt read_at) {
  const auto has_damage = std::make_shared<bool>(false);
  Wal::Options options;
  options.directory = directory;
  options.skipped = [has_damage](const std::string&) { *has_damage = true; };
  options.read_only = true;
  options.read_at = std::move(read_at);
  auto opened = Wal::open(std::move(options));
  if (!opened) return {};
  const std::shared_ptr<const Wal> files = std::move(*opened);
  // If records are missing at the end, the last readable one is not the last one.
  return {std::bind_front(&Wal::read, files), files->first_lsn(),
          files->last_lsn() + (files->lacks_tail() ? 1 : 0), *has_damage};
}

LogRescue::LogRescue(Log log) : log_(std::move(log)), first_(log_.first) {
  if (!log_.read || log_.last < log_.first) return;
  // After an error, end_ is not the last record.
  std::ignore = log_.read(log_.first, [this](Lsn lsn, ByteView bytes) {
    const auto record = open_record(bytes);
    if (!record) return true;
    if (end_.lsn == 0 || lsn != end_.lsn + 1 || record->previous_chain != end_.chain) first_ = lsn;
    end_ = record->position;
    if (terms_.empty() || terms_.back().term < end_.term) terms_.push_back({end_.term, lsn});
    return true;
  });
}

NodeState LogRescue::mark_incomplete(NodeState node) const {
  if (std::exchange(node.damage, NodeState::Damage::incomplete) == NodeState::Damage::incomplete)
    return node;
  node.term_seen = std::max(node.term_seen, end_.term);
  // Damage that has left no gap may have hidden the last records.
  const bool knows_end =
      end_.lsn > 0 && end_.lsn == log_.last && (!log_.has_damage || first_ > log_.first);
  // A primary that has stepped down has the role of a standby, in a term of its own.
  const bool led_alone =
      node.role == NodeState::Role::solo ||
      (node.role == NodeState::Role::standby && node.term_seen.node == term_number_of(node.node));
  node.needed_end = end_;
  if (knows_end || !led_alone) return node;
  // If node.state is lost as well, this node may have led in any term.
  node.needed_end = {node.term_seen == Term{} ? Term{UINT32_MAX, 0} : node.term_seen, kUnknownEnd,
                     0};
  return node;
}

// A peer without data gets nothing: a witness may still list it, and it could lead with a part.
std::vector<Frame> LogRescue::frames_for(const Hello& hello, Term term_seen) const {
  const bool has_more = std::tie(hello.end.term, hello.end.lsn) < std::tie(end_.term, end_.lsn);
  if (!has_more || hello.end.lsn == 0 || term_seen < hello.term_seen || hello_refusal(hello))
    return {};
  const CatchUp catch_up = catch_up_of(hello, terms_, end_, first_);
  if (catch_up.method == Welcome::Method::snapshot) return {};
  std::vector<Frame> frames;
  frames.emplace_back(Welcome{kFeatureLevel, term_seen, catch_up.method, catch_up.lsn, end_, 0});
  if (catch_up.method == Welcome::Method::cut) return frames;
  Position previous = hello.end;
  std::size_t bytes = 0;
  std::size_t frame_ends_at = 0;
  std::ignore = log_.read(catch_up.lsn, [&](Lsn lsn, ByteView record) {
    const auto opened = open_record(record, previous);
    if (!opened) return false;
    previous = opened->position;
    if (bytes >= frame_ends_at) {
      frames.emplace_back(Records{lsn, 0, false, {}});
      frame_ends_at = bytes + kRescueFrameBytes;
    }
    std::get<Records>(frames.back()).records.emplace_back(std::string(record));
    bytes += record.size();
    return bytes < kRescueCallBytes;
  });
  if (bytes == 0) frames.clear();
  return frames;
}

}  // namespace tandemq
