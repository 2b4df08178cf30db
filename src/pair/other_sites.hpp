// OtherSites: the followers at other sites, which get the log from this node while it leads; and,
// if this node is such a follower itself, what it knows of the site that it follows. An operator
// decides which site leads. After a promotion both may lead: this node asks the other site, logs
// that it leads, too, and goes on.
// Owned by PairService; core thread.
#pragma once

#include "base/result.hpp"
#include "pair/node_parts.hpp"
#include "pair/node_status.hpp"
#include "pair/site_log_sender.hpp"

#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace tandemq {

class OtherSites {
 public:
  explicit OtherSites(const NodeParts& node) : node_(node) {}

  // Writes down whether this node is a follower. One that has just become a follower does not lead
  // again because it led before.
  Result<void> start();

  // ---- Followers.
  // This node leads in that term from now on.
  void lead(Term term, Lsn committed);
  void committed(Lsn lsn);
  void reload();
  void stop() { feeding_.reset(); }

  // ---- The site that this node follows, or has followed.
  void called() { called_at_ = node_.clock.now(); }  // It was dialled.
  // Of a node that leads: whether it is time to ask again.
  [[nodiscard]] bool may_call() const;
  // That node answers, so it leads.
  void meet(const std::string& node);
  // `drill`: this node is promoted although the other site leads.
  void begin_promotion(bool drill) { drills_ = drill; }
  [[nodiscard]] bool drills() const { return drills_; }
  // What the operator has to do after the promotion.
  [[nodiscard]] std::string_view next_steps() const;

  void add_to(PairStatus& status) const;

 private:
  void open();

  const NodeParts& node_;
  Term term_;                               // In which this node leads. Zero: it does not.
  Lsn committed_ = 0;                       // The last committed record.
  std::string listen_;                      // Where feeding_ listens. Empty: no followers.
  std::unique_ptr<SiteLogSender> feeding_;  // Null: this node does not lead, or has no followers.
  std::vector<FollowerStatus> followers_;   // As feeding_ has reported them.
  Instant called_at_;
  Instant met_at_;   // Zero: it has not answered.
  std::string met_;  // The node that has answered.
  bool drills_ = false;
};

}  // namespace tandemq
