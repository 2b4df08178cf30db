#include "pair/bridge_reach.hpp"

#include "net/bridge_session.hpp"

#include <utility>

#include <fmt/core.h>

namespace tandemq {
namespace {

constexpr Milliseconds kReachInterval = 1h;
constexpr Milliseconds kCompareEvery = 1s;

std::string sentence_of(const BridgeProbes::Step& step) {
  return fmt::format("the standby does not reach {} of bridge '{}': {}: {}", step.address,
                     step.bridge, step.step, step.found);
}

}  // namespace

void BridgeReach::ask(Answered answered) {
  reset();
  answered_ = std::move(answered);
  asks_ = true;
  ++asked_;
}

void BridgeReach::reset() {
  if (const Answered answered = std::exchange(answered_, nullptr))
    answered(failure("the connection to the standby was lost before its answer"));
}

std::vector<std::string> BridgeReach::troubles() const {
  std::vector<std::string> sentences;
  for (const BridgeProbes::Step& step : known_)
    if (!step.passed) sentences.push_back(sentence_of(step));
  return sentences;
}

std::vector<Frame> BridgeReach::due(bool follows) {
  if (!follows) {
    trial_.reset();
    if (!std::exchange(asks_, false)) return {};
    return {BridgeProbes{asked_, 0, {}}};
  }
  go_on();
  if (!std::exchange(unsent_, false)) return {};
  return {BridgeProbes{0, std::exchange(answers_, 0), known_}};
}

void BridgeReach::go_on() {
  if (!trial_) {
    const Instant now = node_.clock.now();
    if (now < due_at_ && now - compared_at_ < kCompareEvery) return;
    compared_at_ = now;
    left_ = bridges_in_force(*node_.data.state, node_.config().cluster_id);
    if (now < due_at_ && left_ == tried_) return;
    due_at_ = now + kReachInterval;
    tried_ = left_;
    found_.clear();
    return begin_next();
  }
  for (BridgeStep& step : trial_->take_steps())
    found_.push_back({left_.back().name, std::move(step.address), std::move(step.step), step.passed,
                      std::move(step.found)});
  if (!trial_->done()) return;
  left_.pop_back();
  begin_next();
}

void BridgeReach::begin_next() {
  trial_.reset();
  if (left_.empty()) return keep(std::exchange(found_, {}));
  trial_ = std::make_unique<BridgeTester>(node_.io, left_.back(), BridgeTester::Depth::transport,
                                          [this] { return node_.clock.now(); });
}

void BridgeReach::keep(Steps steps) {
  const std::vector<std::string> before = troubles();
  known_ = std::move(steps);
  unsent_ = true;
  const std::vector<std::string> now = troubles();
  if (now == before) return;
  for (const std::string& trouble : now) node_.log->warn("{}", trouble);
}

bool BridgeReach::take(const Frame& frame) {
  const auto* trials = std::get_if<BridgeProbes>(&frame);
  if (trials == nullptr) return false;
  if (trials->asks != 0) {
    answers_ = trials->asks;
    if (!trial_) renew();
    return true;
  }
  keep(trials->steps);
  unsent_ = false;
  if (trials->answers != asked_) return true;  // It was not requested.
  if (const Answered answered = std::exchange(answered_, nullptr)) answered(known_);
  return true;
}

}  // namespace tandemq
