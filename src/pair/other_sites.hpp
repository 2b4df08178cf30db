// OtherSites: the followers at other sites, which get the log from this node while it leads; and,
// if this node is such a follower itself, what it knows of the site that it follows. An operator
// decides which site leads. After a promotion both may lead: this node asks the other site, logs
// that it leads, too, and goes on. It hands the lead back when a node that follows it asks.
// Owned by PairService; core thread.
#pragma once

#include "base/result.hpp"
#include "pair/node_parts.hpp"
#include "pair/node_status.hpp"
#include "pair/site_log_sender.hpp"
#include "replication/feed.hpp"
#include "replication/site_handover.hpp"

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace tandemq {

class PairService;

class OtherSites {
 public:
  OtherSites(const NodeParts& node, PairService& pair) : node_(node), pair_(pair) {}

  // Writes down whether this node is a follower. One that has just become a follower does not lead
  // again because it led before.
  Result<void> start();

  // ---- Followers.
  // This node leads in that term from now on.
  void lead(Term term, Feed& feed);
  void committed(Lsn lsn);
  void reload();
  void stop() { sender_.reset(); }
  // Advances a handover to a follower. Returns the reason to step down, or an empty string.
  // `stops`: this run of the node is about to end.
  [[nodiscard]] std::string poll_handover(bool is_stopping);
  [[nodiscard]] bool is_handing_over() const { return handover_ && handover_->is_under_way(); }

  // ---- The site that this node follows, or has followed.
  void on_dialled() { dialled_at_ = node_.clock.now(); }  // It was dialled.
  // Of a node that leads: whether it is time to ask again.
  [[nodiscard]] bool is_dial_due() const;
  // That node answers, so it leads.
  void on_other_primary(const std::string& node);
  // `drill`: this node is promoted although the other site leads.
  void begin_promotion(bool drill) { is_drill_ = drill; }
  [[nodiscard]] bool is_drill() const { return is_drill_; }
  // What the operator has to do after the promotion.
  [[nodiscard]] std::string_view next_steps() const;

  // `follows_peer`: this node is the standby of a pair, and is connected to its primary.
  void add_to(PairStatus& status, bool follows_peer) const;

 private:
  void open();
  void on_followers(std::vector<FollowerStatus> all);
  [[nodiscard]] std::string find_other_primary(bool follows_peer) const;

  const NodeParts& node_;
  PairService& pair_;
  const Feed* feed_ = nullptr;  // Null: this node does not lead.
  std::optional<SiteHandover> handover_;
  std::vector<std::pair<std::string, HandoverUpdate>> news_;  // By node, until poll_handover().
  Term term_;                              // In which this node leads. Zero: it does not.
  Lsn committed_ = 0;                      // The last committed record.
  std::string listen_;                     // Where feeding_ listens. Empty: no followers.
  std::unique_ptr<SiteLogSender> sender_;  // Null: this node does not lead, or has no followers.
  std::vector<FollowerStatus> followers_;  // As feeding_ has reported them.
  Instant dialled_at_;
  Instant other_primary_seen_at_;  // Zero: it has not answered.
  std::string other_primary_;      // The node that has answered.
  bool is_drill_ = false;
};

}  // namespace tandemq
