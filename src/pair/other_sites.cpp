#include "pair/other_sites.hpp"

#include <utility>

#include <asio/post.hpp>

namespace tandemq {
namespace {

constexpr std::int64_t kAskSiteEvery_ms = 10'000;
constexpr std::int64_t kOtherSiteOver_ms = 25'000;  // Two questions without an answer.

}  // namespace

Result<void> OtherSites::start() {
  return node_.file.change([follows = node_.is_follower()](NodeState& state) {
    if (follows && !state.is_follower) state.role = NodeState::Role::standby;
    state.is_follower = follows;
  });
}

// ---------------------------------------------------------------- followers

void OtherSites::lead(Term term, Lsn committed) {
  term_ = term;
  committed_ = committed;
  open();
}

void OtherSites::open() {
  followers_.clear();
  listen_ = node_.config().follower.listen;
  if (listen_.empty()) return;
  const SiteFeed::Lead lead{term_, node_.data.state->terms(), node_.incarnation,
                            node_.config().replication.image_bytes_per_s};
  SiteLogSender::Callbacks callbacks;
  callbacks.keep_log = [&runner = node_.runner](Lsn from, std::uint64_t allowance) {
    runner.keep_log(from, allowance);
  };
  callbacks.changed = [this](std::vector<FollowerStatus> all) {
    asio::post(node_.io, [this, all = std::move(all)]() mutable { followers_ = std::move(all); });
  };
  feeding_ = std::make_unique<SiteLogSender>(*node_.data.store, node_.clock, node_.config(),
                                             node_.settings.follower_keys, lead, node_.log,
                                             std::move(callbacks));
  feeding_->committed(committed_);
}

void OtherSites::committed(Lsn lsn) {
  committed_ = lsn;
  if (feeding_) feeding_->committed(lsn);
}

void OtherSites::reload() {
  if (term_ == Term{}) return;
  if (listen_ != node_.config().follower.listen) {
    feeding_.reset();
    open();
  } else if (feeding_) {
    feeding_->reload(node_.settings.follower_keys);
  }
}

// ---------------------------------------------------------------- the site that is followed

bool OtherSites::may_call() const {
  return ms_between(called_at_, node_.clock.now()) >= kAskSiteEvery_ms;
}

void OtherSites::meet(const std::string& node) {
  if (!node_.is_follower()) return;
  const bool is_new = met_at_.ms == 0;
  met_at_ = node_.clock.now();
  met_ = node;
  if (!is_new) return;
  node_.log->error(
      "followers: the node {} leads, too, at the site that this node has followed. Clients of the "
      "two sites do not see each other's messages. Stop one of the two: see 'A follower at another "
      "site' in docs/REPLICATION.md",
      node);
}

std::string_view OtherSites::next_steps() const {
  if (drills_)
    return "The other site leads, too. Bridges are paused here: 'tandemqctl bridge resume' is only "
           "for the case that the other site has ended. To end the drill, stop this node, delete "
           "its data.dir and start it.";
  return "Let clients connect to this site. Before the other site starts again, keep tandemqd from "
         "starting there ('systemctl disable tandemq'), or both lead. Then let its nodes follow "
         "this one: docs/REPLICATION.md, 'When the old site comes back'.";
}

void OtherSites::add_to(PairStatus& status) const {
  const FollowerConfig& follower = node_.config().follower;
  for (const std::string& address : follower.of)
    status.peer.address += (status.peer.address.empty() ? "" : ", ") + address;
  status.is_follower = node_.is_follower();
  status.followers_at = follower.listen;
  status.followers = followers_;
  if (met_at_.ms > 0 && ms_between(met_at_, node_.clock.now()) < kOtherSiteOver_ms)
    status.other_site = met_;
}

}  // namespace tandemq
