#include "replication/comparison.hpp"

#include "base/checksum.hpp"
#include "base/fmt.hpp"

#include <algorithm>
#include <utility>

namespace tandemq {
namespace {

std::uint64_t chained(std::uint64_t before, std::uint64_t digest) {
  std::string bytes;
  Writer(bytes).u64(digest);
  return checksum(bytes, before);
}

constexpr Milliseconds kDigestEvery = 1s;
constexpr std::size_t kDigestSessionsMax = 256;
// The unit of work is the digest of one small delivery, well under a microsecond.
constexpr std::size_t kDigestWork = 4'096;  // Approximate work of one part.
// A larger session forms a part of its own, and is digested only when an operator asks.
constexpr std::size_t kLargeSessionWork = 65'536;
constexpr std::size_t kFilterBytesOfWork = 16;  // The index is searched level by level.
constexpr std::size_t kBodyBytesOfWork = 4'096;
constexpr std::size_t kIdsOfWork = 64;  // Subscription Identifiers.

// Estimates the work of State::digest() for the session in this slot.
std::size_t digest_work(const State& state, std::size_t slot) {
  const Session* session = state.session(static_cast<SessionId>(slot));
  if (session == nullptr) return 0;
  std::size_t work = session->filters.size() + session->filter_bytes / kFilterBytesOfWork +
                     session->incoming.size();
  if (const RetainedWalks* walks = state.retained_walks(session->id))
    for (const auto& walk : *walks) work += walk.second.size() / kBodyBytesOfWork;
  const std::size_t count = session->outgoing.size();
  for (std::size_t i = 0; i < count; ++i) {
    if (i == kDigestedEnds && count > 2 * kDigestedEnds) i = count - kDigestedEnds;
    const Delivery delivery = session->outgoing[i];
    work += 1 + (delivery.message_id() != MessageId::none ? delivery.summary.size / kBodyBytesOfWork
                                                          : 0);
    if (delivery.subscription_ids) work += delivery.subscription_ids->size() / kIdsOfWork;
  }
  return work;
}

}  // namespace

void Comparison::request(Instant now) {
  const bool is_held = now < std::exchange(held_until_, {});
  if (phase_ == Phase::under_way || (is_held && phase_ != Phase::none)) return;
  *this = Comparison();
  phase_ = Phase::under_way;
}

void Comparison::sent(const StateDigest& ours, bool is_last) {
  if (parts_++ == 0) first_lsn_ = ours.lsn;
  last_ = ours;
  is_last_ = is_last;
  awaits_ = true;
}

void Comparison::receive(const StateDigest& theirs) {
  const bool is_response = awaits_ && theirs.lsn == last_.lsn &&
                           theirs.first_session == last_.first_session &&
                           theirs.last_session == last_.last_session;
  if (phase_ != Phase::under_way || !is_response) return;
  awaits_ = false;
  ours_ = chained(ours_, last_.digest);
  theirs_ = chained(theirs_, theirs.digest);
  if (theirs.digest != last_.digest) {
    end(fmt::format("the sessions from {} to {}, or the global counts, differ", last_.first_session,
                    last_.last_session),
        true);
  } else if (is_last_) {
    phase_ = Phase::equal;
  }
}

void Comparison::end(std::string why, bool differs) {
  if (phase_ != Phase::under_way) return;
  phase_ = differs ? Phase::differs : Phase::broken;
  awaits_ = false;
  why_ = std::move(why);
}

std::optional<StateDigest> DigestParts::next_due(Lsn lsn, Instant now) {
  if (now < due_at_) return std::nullopt;
  postpone(now);
  if (next_ >= state_.session_slots()) next_ = 0;
  if (digest_work(state_, next_) > kLargeSessionWork) {
    ++next_;
    return std::nullopt;
  }
  const StateDigest digest = part(lsn, next_);
  next_ = digest.last_session;
  return digest;
}

void DigestParts::postpone(Instant now) {
  due_at_ = now + kDigestEvery;
}

StateDigest DigestParts::part(Lsn lsn, std::size_t first) const {
  const std::size_t last = std::min(state_.session_slots(), first + kDigestSessionsMax);
  std::size_t to = first;
  for (std::size_t work = 0; to < last && work < kDigestWork; ++to) {
    const std::size_t more = digest_work(state_, to);
    if (more > kLargeSessionWork && to > first) break;
    work += more;
  }
  return {lsn, static_cast<std::uint32_t>(first), static_cast<std::uint32_t>(to),
          state_.digest(first, to)};
}

bool DigestParts::is_last(const StateDigest& part) const {
  return part.last_session >= state_.session_slots();
}

}  // namespace tandemq
