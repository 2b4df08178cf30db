// DivergedService: reports the acknowledged messages that either node has set aside, and gets
// orders (admin/diverged_orders.hpp) to the node that has the files. Only a standby can forward
// commands, so the nodes exchange a report, which is a JSON object:
//
//   node, open   the sender, and what is open there: {messages, text}, or nothing
//   users        the users whose deletion it has set aside, as text
//   rows         its last rows of `diverged list`
//   order        an order for the receiver, with a random id; repeated until it is answered
//   answer       the id of the receiver's last order, with its result or error
//
// The peer's `open` and `users` are kept in data.dir/diverged/peer, so the problems outlast a
// restart while the peer is down. Owned by AdminService; core thread. Orders run on a thread that
// starts on demand.
#pragma once

#include "admin/diverged_orders.hpp"
#include "admin/handlers/context.hpp"
#include "base/os/worker_thread.hpp"
#include "broker/telemetry/problems.hpp"

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

namespace tandemq {

class DivergedService {
 public:
  using Done = std::function<void(Result<Json>)>;

  explicit DivergedService(const AdminParts& parts);

  void start(DeliverFunction deliver);
  // Exchanges reports, records or ends the problems set_aside and deleted_user, and starts an
  // automatic replay if one is due. Call it twice a second.
  void poll(Problems& problems, Instant now);
  // Executes the order on the nodes that it concerns, this one first.
  void execute(const Json& order, const Done& done);

  [[nodiscard]] Json peer_rows() const { return peer_.value("rows", Json::array()); }
  // Returns the number of messages that are open on both nodes.
  [[nodiscard]] std::uint64_t open_messages() const;

 private:
  void post(std::function<void()> job);
  // Executes the order, unless it is null, and then updates this node's report.
  void execute_here(Json order, Done done);
  void execute_there(Json order, Done done);
  void read_peer_report();
  void send_report();
  void replay_automatically(Instant now);
  [[nodiscard]] bool is_peer_connected() const;
  [[nodiscard]] DivergedData data() const;

  const AdminParts& parts_;
  const std::string directory_;
  const std::string node_;
  DeliverFunction deliver_;
  Json own_;  // The reports of this node and of its peer.
  Json peer_;
  std::string peer_text_;              // The peer's report as it arrived.
  Done awaits_answer_;                 // Null unless own_ has an order.
  std::string accepted_;               // The id of the peer's last order.
  std::uint64_t compared_config_ = 0;  // The digest of the configuration behind `users`.
  // The value of diverged.auto_replay for which the replay is complete.
  std::vector<std::string> replayed_filters_;
  Instant auto_replay_at_;  // The earliest next attempt; never() during one.
  WorkerThread worker_;     // Declared last, because its jobs use the members above.
};

}  // namespace tandemq
