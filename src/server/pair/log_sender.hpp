// LogSender: performs the I/O for the primary's Feed, which makes all the decisions. It sends the
// Feed's frames to the standby, runs its read requests on a worker thread, and has its quorum
// changes recorded in node.state.
// Owned by PairLinks; core thread, while this node is the primary.
#pragma once

#include "access/login_memory.hpp"
#include "base/os/worker_pool.hpp"
#include "broker/telemetry/client_notes.hpp"
#include "failover/pair_controller.hpp"
#include "replication/feed.hpp"
#include "replication/feed_source.hpp"
#include "server/core/log.hpp"
#include "server/net/client_registry.hpp"
#include "server/pair/node_parts.hpp"
#include "server/pair/peer_connector.hpp"

#include <memory>
#include <string>

namespace tandemq {

class PairService;

class LogSender {
 public:
  // The broker's data outside the log that are also sent to the standby.
  struct Shared {
    LoginMemory& logins;
    ClientNotes& notes;
  };
  LogSender(const NodeParts& node, failover::PairController& controller, PairService& pair,
            Feed& feed, Shared shared_state);
  ~LogSender();

  // Starts to feed the standby that has sent `hello` on this link. Closes any earlier link.
  void attach_link(PeerConnector::Link link, Hello&& hello);
  // Sends the standby all frames that are due, starts the Feed's disk reads, and applies a
  // permitted quorum change. Called once for each batch of the Runner.
  void replicate(Instant now);
  // Sends `hello` on a link that this primary has dialled, and closes the link after the response,
  // which shows whether a newer term has superseded this node.
  void query_peer(const PeerConnector::Link& link, Hello&& hello);

  [[nodiscard]] bool has_link() const { return link_ != nullptr; }
  [[nodiscard]] PeerLink& link() const { return *link_; }  // Requires has_link().
  // Returns the peer's node.id; empty if it has never been seen.
  [[nodiscard]] const std::string& peer() const { return peer_; }
  // Returns the end of the peer's log, as reported in its last handshake.
  [[nodiscard]] Position peer_end() const { return peer_end_; }

 private:
  void drop_link();
  void apply_quorum_change(Instant now);
  // Reads log records or snapshot rows on the worker thread, so that the core thread does not wait
  // for the disk, and posts them to the Feed.
  void start_read(FeedRequest request);
  void poll_later();
  void report_superseded(const std::string& reason);  // Only the first call has an effect.
  void send(std::vector<Frame>&& frames);
  // Sends the standby the verified logins that it lacks, unless the link has a backlog.
  void share_logins();
  // Sends the standby the changed problems, at most once a second and unless the link has a
  // backlog.
  void share_notes(Instant now);

  const NodeParts& node_;
  failover::PairController& controller_;
  PairService& pair_;
  Feed& feed_;
  ClientRegistry& clients_;
  LoginMemory& logins_;
  bool logins_unsent_ = false;  // Whether the first frame of logins has yet to be sent.
  ClientNotes& notes_;
  Instant notes_at_;  // The time when notes were last sent.
  std::shared_ptr<Logger> log_;
  PeerConnector::Link link_;        // The link to the standby.
  PeerConnector::Link query_link_;  // The link of query_peer(), until the response.
  std::string peer_;
  Position peer_end_;
  Switchover::Phase switchover_phase_{};  // The phase at the last replicate().
  bool superseded_reported_ = false;
  std::string last_error_;  // The last logged error of a quorum change.
  FeedSource source_;       // Only the jobs of start_read() use it.
  // Its thread exists only while a standby catches up. Declared last, because that thread uses the
  // members above.
  WorkerPool reader_;
};

}  // namespace tandemq
