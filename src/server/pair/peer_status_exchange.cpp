#include "server/pair/peer_status_exchange.hpp"

#include "base/fmt.hpp"
#include "base/platform.hpp"
#include "base/text.hpp"
#include "base/version.hpp"
#include "config/vip_addresses.hpp"
#include "server/core/clock.hpp"
#include "server/pair/node_settings.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace tandemq {
namespace {

constexpr Milliseconds kPeerStatusInterval = 10s;
constexpr Milliseconds kVipMoveTime = 12s;  // Longer than kPeerStatusInterval.
constexpr Milliseconds kClockOffsetCleared = kClockOffsetWarning / 2;

}  // namespace

void PeerStatusExchange::resend() {
  due_at_ = Instant{};
  vip_on_both_since_ = Instant::never();  // The peer's last report may be stale.
}

void PeerStatusExchange::set_sink_problems(const SinkProblems& ours) {
  if (ours == sink_problems_) return;
  sink_problems_ = ours;
  due_at_ = Instant{};
}

void PeerStatusExchange::set_report(Report::Kind kind, const std::string& ours) {
  if (std::exchange(reports_[kind], ours) != ours) due_at_ = Instant{};
}

std::string PeerStatusExchange::peer_report(Report::Kind kind) const {
  const auto found = peer_reports_.find(kind);
  return found == peer_reports_.end() ? "" : found->second;
}

SinkProblems PeerStatusExchange::peer_sink_problems() const {
  return {readiness_.sink_problems.begin(), readiness_.sink_problems.end()};
}

std::vector<Frame> PeerStatusExchange::frames_to_send(Instant now) {
  check_vip(now);
  const std::optional<bool> here = callbacks_.has_vip();
  if (now < due_at_ && here == sent_has_vip_) return {};
  sent_has_vip_ = here;
  due_at_ = now + kPeerStatusInterval;
  NodeInfo about;
  about.at_ms = static_cast<std::uint64_t>(wall_ms(now.ms));
  about.version = kVersion;
  if (here) about.address = *here ? NodeInfo::Address::here : NodeInfo::Address::absent;
  std::vector<Frame> frames{std::move(about)};
  for (Report& report : callbacks_.reports()) frames.emplace_back(std::move(report));
  for (const auto& [kind, bytes] : reports_) frames.emplace_back(Report{kind, bytes});
  Readiness readiness = callbacks_.readiness();
  readiness.sink_problems.assign(sink_problems_.begin(), sink_problems_.end());
  frames.emplace_back(std::move(readiness));
  return frames;
}

bool PeerStatusExchange::on_frame(const Frame& frame, const std::string& node, Instant now) {
  if (const auto* readiness = std::get_if<Readiness>(&frame)) {
    on_readiness(*readiness, node, now);
    return true;
  }
  if (const auto* report = std::get_if<Report>(&frame)) {
    arriving_reports_[report->kind] = report->bytes;
    callbacks_.on_report(*report);
    return true;
  }
  const auto* about = std::get_if<NodeInfo>(&frame);
  if (about == nullptr) return false;
  last_ = *about;
  node_ = node;
  clock_offset_ = Milliseconds(static_cast<std::int64_t>(about->at_ms) - wall_ms(now.ms));
  check_clock(node);
  return true;
}

std::optional<bool> PeerStatusExchange::peer_has_vip() const {
  if (!last_ || last_->address == NodeInfo::Address::unknown) return std::nullopt;
  return last_->address == NodeInfo::Address::here;
}

void PeerStatusExchange::on_readiness(const Readiness& readiness, const std::string& node,
                                      Instant now) {
  readiness_ = readiness;
  peer_reports_ = std::exchange(arriving_reports_, {});
  // Later releases send this report with every status, even if the report is empty.
  peer_is_preview_ = !peer_reports_.contains(Report::Kind::networks);
  callbacks_.on_readiness(readiness);
  callbacks_.on_clock_offset(Instant{static_cast<std::int64_t>(readiness.log_ms)} - now);
  const std::string keys = join(differences());
  if (std::exchange(logged_differences_, keys) == keys || keys.empty()) return;
  callbacks_.warn(fmt::format(
      "these settings, or the files that they name, differ from those of {}, and a failover would "
      "change them for all clients: {}; make them the same in the files of both nodes",
      node, keys));
}

std::vector<std::string> PeerStatusExchange::differences() const {
  return differing_settings(callbacks_.readiness().settings, readiness_.settings);
}

bool PeerStatusExchange::has_other_vip(const std::string& vip_address) const {
  return !std::ranges::all_of(
      vip_addresses(readiness_.vip_address),
      [&](const std::string& address) { return lists_vip(vip_address, address); });
}

void PeerStatusExchange::check_clock(const std::string& node) {
  const Milliseconds apart = std::chrono::abs(clock_offset_);
  if (apart < kClockOffsetCleared) clock_offset_logged_ = false;
  if (apart < kClockOffsetWarning || std::exchange(clock_offset_logged_, true)) return;
  callbacks_.warn(
      fmt::format("the clock of {} is {} ms {} the clock here, so messages and sessions would "
                  "expire at the wrong time after a failover: set both with NTP (chrony), then "
                  "restart tandemqd on the node whose clock was wrong",
                  node, apart.count(), clock_offset_ > 0ms ? "ahead of" : "behind"));
}

void PeerStatusExchange::check_vip(Instant now) {
  const bool both = peer_has_vip() == true && callbacks_.has_vip() == true;
  vip_on_both_since_ = both ? std::min(vip_on_both_since_, now) : Instant::never();
  const bool stays = both && now - vip_on_both_since_ >= kVipMoveTime;
  if (std::exchange(vip_on_both_logged_, stays) || !stays) return;
  callbacks_.warn(
      fmt::format("vip.address is on this machine and on that of {}: run 'tandemqctl doctor' on "
                  "both, and {} on the one that is not the primary",
                  node_, advice_for(Advice::restart_keepalived)));
}

}  // namespace tandemq
