#include "replication/follower_feed.hpp"

#include "base/fmt.hpp"
#include "replication/catch_up.hpp"

#include <algorithm>
#include <utility>

namespace tandemq {
namespace {

constexpr Milliseconds kSitePingEvery = 200ms;
constexpr Milliseconds kSiteTimeout = 10s;
// The time that log and snapshot are kept for an absent follower.
constexpr Milliseconds kSiteRetention = 10min;
// Small enough to cross a slow link before the follower times out.
constexpr std::uint64_t kSitePieceBytes = 64U << 10U;
constexpr StreamProfile kSiteProfile{"follower", 4U << 20U, kSitePieceBytes, kSitePieceBytes,
                                     kSiteRetention};

}  // namespace

FollowerFeed::FollowerFeed(const Store& store, Lead lead)
    : store_(store),
      lead_(std::move(lead)),
      source_(store),
      log_({lead_.term, 0, 0}, false),
      stream_(lead_.term, lead_.seed, lead_.full_sync_bytes_per_s,
              {lead_.terms, log_, nullptr, output_}, kSiteProfile) {}

// ---------------------------------------------------------------- the link

void FollowerFeed::connected(const Hello& hello, Lsn committed, Instant now) {
  output_ = {};
  pings_ = 0;
  pinged_at_ = now;
  commit(committed);
  in_sync_at_ = log_.end().lsn;
  status_ = {true, false, false, hello.end.lsn, now, 0};
  if (lead_.term < hello.term_seen) {
    status_.newer_term = hello.term_seen.counter;
    return refuse(
        Refused::Why::not_primary,
        "this node is also a primary, in an older term: one of the two sites has to stop");
  }
  if (auto refusal = hello_refusal(hello)) return refuse(refusal->why, std::move(refusal->text));
  stream_.begin(hello, store_.first_lsn(), now);
  advance(committed, now);
}

void FollowerFeed::refuse(Refused::Why why, const std::string& text) {
  output_.frames.emplace_back(Refused{why, lead_.term, log_.end(), text});
  hang_up("refused: " + text);
}

void FollowerFeed::disconnected(Instant now) {
  stream_.end(now);
  status_.connected = status_.takes_snapshot = false;
  absent_since_ = now;
  if (std::exchange(asked_to_lead_, false)) updates_.push_back({{}, status_.received, false});
  output_.frames.clear();
}

void FollowerFeed::on_frame(const Frame& frame, Instant now) {
  status_.last_frame_at = now;
  if (const auto* durable = std::get_if<Durable>(&frame)) {
    on(*durable);
  } else if (const auto* message = std::get_if<HandOver>(&frame)) {
    on(*message);
  } else if (const auto* taken = std::get_if<SnapshotTaken>(&frame)) {
    stream_.acknowledge(*taken);
  } else if (const auto* differs = std::get_if<Differs>(&frame)) {
    hang_up(fmt::format("it differs at position {}: {}: it gets a full sync; please report this",
                        differs->lsn, differs->text));
  } else {
    hang_up("it has sent a frame that a follower does not send");
  }
}

void FollowerFeed::on(const Durable& durable) {
  if (!stream_.sends_log()) return;
  if (!stream_.acknowledge(durable)) return hang_up("it acknowledges what was not sent");
  status_.received = durable.received;
  if (asked_to_lead_) updates_.push_back({{}, status_.received});
  if (status_.in_sync || status_.received < in_sync_at_) return;
  status_.in_sync = true;
  pinged_at_ = Instant{};  // Tell the follower at once.
}

void FollowerFeed::on(const HandOver& message) {
  const bool asks = message.kind == HandOver::Kind::asked;
  if (!asks && !asked_to_lead_) return hang_up("it responds to an offer that was not made");
  if (!status_.in_sync) {
    output_.frames.emplace_back(
        HandOver{HandOver::Kind::refused, {}, "This node has not caught up yet."});
    return;
  }
  asked_to_lead_ = true;
  updates_.push_back({message, status_.received});
}

void FollowerFeed::send(const HandOver& message) {
  if (asked_to_lead_) output_.frames.emplace_back(message);
}

// ---------------------------------------------------------------- sending

// A record that is not written yet cannot be read back.
void FollowerFeed::commit(Lsn lsn) {
  log_ =
      RecentLog({lead_.term, std::max(log_.end().lsn, std::min(lsn, store_.last_lsn())), 0}, false);
}

void FollowerFeed::advance(Lsn committed, Instant now) {
  commit(committed);
  if (status_.connected && now - status_.last_frame_at >= kSiteTimeout)
    return hang_up(fmt::format("it has not responded for {} s", kSiteTimeout / 1s));
  if (!status_.connected) stream_.expire(now);
  stream_.send_records();
  stream_.request_rows(now);
  read(now);
  status_.takes_snapshot = stream_.phase() == LogStream::Phase::snapshot;
  const bool is_fed = stream_.sends_log() || status_.takes_snapshot;
  if (!is_fed || now - pinged_at_ < kSitePingEvery) return;
  pinged_at_ = now;
  output_.frames.emplace_back(Ping{log_.end().lsn, status_.in_sync, ++pings_});
}

void FollowerFeed::read(Instant now) {
  while (!output_.requests.empty()) {
    for (const FeedRequest& request : std::exchange(output_.requests, {})) {
      auto response = source_.read(request);
      if (!response) continue;
      const auto taken = stream_.on_response(std::move(*response), now);
      if (!taken) hang_up(taken.error().text);
    }
  }
}

// ---------------------------------------------------------------- retention and lag

Lsn FollowerFeed::needed_from() const {
  if (status_.newer_term != 0) return UINT64_MAX;
  const SnapshotSender& snapshot = stream_.snapshot();
  return snapshot.keeps_log() ? snapshot.log_needed_from() : status_.received + 1;
}

FollowerFeed::Lag FollowerFeed::lag(Instant now) const {
  if (status_.received >= log_.end().lsn) return {};
  Lag lag;
  lag.records = log_.end().lsn - status_.received;
  const Lsn first = store_.first_lsn();
  const Lsn count = std::max<Lsn>(store_.last_lsn() + 1 - first, 1);
  lag.bytes = store_.log_bytes() / count * lag.records;
  static_cast<void>(store_.read(std::max(first, status_.received + 1), [&](Lsn, ByteView bytes) {
    if (const auto record = open_record(bytes)) lag.age = now - record->at;
    return false;
  }));
  return lag;
}

bool FollowerFeed::is_forgotten(Instant now) const {
  return !status_.connected && now - absent_since_ >= kSiteRetention;
}

}  // namespace tandemq
