#include "replication/duplicate_watch.hpp"

#include "base/ip_address.hpp"

namespace tandemq {
namespace {

constexpr Milliseconds kLastFramesDelay = 500ms;  // A dead process's frames may arrive this late.
constexpr Milliseconds kCallerMemory = 5s;

}  // namespace

std::optional<std::vector<Frame>> DuplicateWatch::on_hello(const Hello& hello,
                                                           const std::string& address,
                                                           std::optional<Instant> heard_at,
                                                           bool leads, Instant now) {
  std::vector<Frame> frames;
  if (hello.incarnation != kDuplicateIncarnation) {
    std::erase_if(first_calls_, [&](const auto& call) {
      return !heard_at || now - call.second >= kCallerMemory;
    });
    if (!heard_at) return std::nullopt;
    const Instant first_call = first_calls_.try_emplace(hello.incarnation, now).first->second;
    if (*heard_at - first_call < kLastFramesDelay) return frames;
  }
  duplicate_ = host_of(address);
  refused_at_ = now;
  // The duplicate stores this, so that it does not take over after a restart either.
  if (leads && !hello.outdated) frames.emplace_back(Outdated{});
  // The preview compares its log with this position, and must find that it is behind.
  const Position ahead{hello.end.term, hello.end.lsn + 1, 0};
  frames.emplace_back(Refused{Refused::Why::busy, hello.term_seen, ahead,
                              "another machine has the place of this node"});
  return frames;
}

std::string DuplicateWatch::duplicate(Instant now) const {
  return now - refused_at_ < kCallerMemory ? duplicate_ : "";
}

}  // namespace tandemq
