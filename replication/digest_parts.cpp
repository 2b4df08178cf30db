#include "replication/digest_parts.hpp"

#include <algorithm>

namespace tandemq {
namespace {

constexpr std::int64_t kDigestEveryMs = 1'000;
constexpr std::size_t kDigestSessionsMax = 256;
constexpr std::size_t kDigestDeliveriesMax = 4'096;  // About.

}  // namespace

std::optional<StateDigest> DigestParts::next_due(Lsn lsn, Instant now) {
  if (now < due_at_) return std::nullopt;
  postpone(now);
  if (next_ >= state_.session_slots()) next_ = 0;
  const StateDigest digest = part(lsn, next_);
  next_ = digest.last_session;
  return digest;
}

void DigestParts::postpone(Instant now) {
  due_at_ = now.plus_ms(kDigestEveryMs);
}

StateDigest DigestParts::part(Lsn lsn, std::size_t first) const {
  const std::size_t last = std::min(state_.session_slots(), first + kDigestSessionsMax);
  std::size_t to = first;
  for (std::size_t deliveries = 0; to < last && deliveries < kDigestDeliveriesMax; ++to) {
    const Session* session = state_.session(static_cast<SessionId>(to));
    if (session != nullptr) deliveries += std::min(session->outgoing.size(), 2 * kDigestedEnds);
  }
  return {lsn, static_cast<std::uint32_t>(first), static_cast<std::uint32_t>(to),
          state_.digest(first, to)};
}

bool DigestParts::is_last(const StateDigest& part) const {
  return part.last_session >= state_.session_slots();
}

}  // namespace tandemq
