#include "server/pair/bridge_probe.hpp"

#include "base/fmt.hpp"
#include "server/net/bridge_session.hpp"

#include <algorithm>
#include <utility>

namespace tandemq {
namespace {

constexpr Milliseconds kBridgeProbeInterval = 1h;
constexpr Milliseconds kFailedBridgeProbeInterval = 1min;
constexpr Milliseconds kBridgeCompareInterval = 1s;

}  // namespace

void BridgeProbe::request(Reply reply) {
  if (const Reply replaced = std::exchange(reply_, std::move(reply)))
    replaced(failure("another 'bridge test' began before the standby responded"));
  request_unsent_ = true;
  ++last_request_;
}

void BridgeProbe::on_link_lost() {
  // The next standby may be the other node, so each link gets its own result.
  result_.clear();
  result_unsent_ = false;
  responds_to_ = 0;  // A restarted primary uses the same numbers again.
  schedule();
  if (const Reply reply = std::exchange(reply_, nullptr))
    reply(failure("the connection to the standby was lost before it responded"));
}

std::vector<std::string> BridgeProbe::errors(const std::string& only_bridge) const {
  std::vector<std::string> messages;
  for (const BridgeProbes::Step& step : result_)
    if (!step.passed && (only_bridge.empty() || step.bridge == only_bridge))
      messages.push_back(fmt::format("the standby cannot reach {} of bridge '{}': {}: {}",
                                     step.address, step.bridge, step.step, step.found));
  return messages;
}

std::vector<Frame> BridgeProbe::frames_to_send(bool is_standby) {
  if (!is_standby) {
    probe_.reset();
    if (!std::exchange(request_unsent_, false)) return {};
    return {BridgeProbes{last_request_, 0, {}}};
  }
  advance();
  if (!std::exchange(result_unsent_, false)) return {};
  return {BridgeProbes{0, std::exchange(responds_to_, 0), result_}};
}

void BridgeProbe::advance() {
  if (!probe_) {
    const Instant now = node_.clock.now();
    if (now < due_at_ && now - compared_at_ < kBridgeCompareInterval) return;
    compared_at_ = now;
    remaining_ = bridges_in_force(*node_.data.state, node_.config().cluster_id);
    if (now < due_at_ && remaining_ == probed_) return;
    due_at_ = now + kBridgeProbeInterval;
    probed_ = remaining_;
    steps_.clear();
    return begin_next();
  }
  for (BridgeStep& step : probe_->take_steps())
    steps_.push_back({remaining_.back().name, std::move(step.address), std::move(step.step),
                      step.passed, std::move(step.found)});
  if (!probe_->done()) return;
  remaining_.pop_back();
  begin_next();
}

void BridgeProbe::begin_next() {
  probe_.reset();
  if (remaining_.empty()) return set_result(std::exchange(steps_, {}));
  probe_ =
      std::make_unique<BridgeTester>(node_.io, remaining_.back(), BridgeTester::Depth::transport,
                                     [this] { return node_.clock.now(); });
}

void BridgeProbe::set_result(Steps steps) {
  const std::vector<std::string> before = errors();
  result_ = std::move(steps);
  result_unsent_ = true;
  const std::vector<std::string> now = errors();
  if (!now.empty()) due_at_ = std::min(due_at_, node_.clock.now() + kFailedBridgeProbeInterval);
  if (now == before) return;
  for (const std::string& error : now) node_.log->warn("{}", error);
}

bool BridgeProbe::on_frame(const Frame& frame) {
  const auto* trials = std::get_if<BridgeProbes>(&frame);
  if (trials == nullptr) return false;
  if (trials->asks != 0) {
    responds_to_ = trials->asks;
    probe_.reset();  // A running probe may have read the files before the operator changed them.
    schedule();
    return true;
  }
  set_result(trials->steps);
  result_unsent_ = false;
  // This result is not the response to the pending request.
  if (trials->answers != last_request_) return true;
  if (const Reply reply = std::exchange(reply_, nullptr)) reply(result_);
  return true;
}

}  // namespace tandemq
