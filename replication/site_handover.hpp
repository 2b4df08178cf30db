// SiteHandover: a promoted follower hands the lead to a node that follows it, so that the old site
// serves again. Clients wait until that node has the whole log. Then this node records in
// node.state that it is a standby, and only then offers the lead, so no crash lets both lead. Until
// the offer every failure resumes the service; after it, only a refusal of the other node does.
// Reads no clock. Pure; owned by OtherSites, core thread.
#pragma once

#include "base/time.hpp"
#include "replication/node_file.hpp"
#include "replication/protocol.hpp"
#include "replication/switchover.hpp"

#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace tandemq {

// The state of a follower that has asked for the lead on its present link.
struct HandoverUpdate {
  std::optional<HandOver> message{};
  Lsn received = 0;
  bool connected = true;
  bool operator==(const HandoverUpdate&) const = default;
};

class SiteHandover {
 public:
  static constexpr Milliseconds kDrainTimeout = 3s;
  static constexpr Milliseconds kOfferTimeout = 10s;

  struct View {
    Instant now;
    Position end;          // The end of this node's log.
    bool settled = false;  // No output waits for a commit.
    bool stops = false;    // This run of the node is about to end.
  };
  struct Output {
    struct Message {
      std::string node;
      HandOver frame;
    };
    std::vector<Message> messages;
    std::vector<std::string> warnings;
    std::string step_down;  // The reason to restart as a follower. Empty: there is none.
  };

  // Starts with no handover under way. `switchover` must be the one that the runner consults to
  // make clients wait.
  SiteHandover(Switchover& switchover, NodeFile& file) : switchover_(switchover), file_(file) {}

  void on_update(const std::string& node, const HandoverUpdate& update, Instant now);
  // Advances the handover: offers the lead once the follower has the whole log, and gives up or
  // steps down after a timeout or a lost link. Call it after on_update() when all changes are
  // sealed, and periodically while is_under_way().
  void poll(const View& view);
  [[nodiscard]] Output take_output() { return std::exchange(output_, {}); }

  [[nodiscard]] bool is_under_way() const { return !successor_.empty(); }

 private:
  void on_request(const std::string& node, Instant now);
  void on_response(const HandOver& response);
  void offer(const View& view);
  void give_up(const std::string& why);
  void step_down(std::string why);
  Result<void> record_role(NodeState::Role role);

  Switchover& switchover_;
  NodeFile& file_;
  std::string successor_;       // The node that is to lead. Empty: no handover is under way.
  HandoverUpdate last_update_;  // The last update from that node.
  Instant deadline_;
  bool has_stepped_down_ = false;
  Output output_;
};

}  // namespace tandemq
