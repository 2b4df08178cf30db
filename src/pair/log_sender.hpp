// LogSender: what the primary's Feed wants, carried out: its frames over the link of the standby,
// its questions to the reader, its wishes into node.state. It decides nothing. Owned by PairLinks;
// core thread, as long as this node leads.
#pragma once

#include "access/login_memory.hpp"
#include "broker/telemetry/client_notes.hpp"
#include "core/log.hpp"
#include "failover/pair_controller.hpp"
#include "net/client_registry.hpp"
#include "pair/feed_reader.hpp"
#include "pair/node_parts.hpp"
#include "pair/peer_connector.hpp"
#include "replication/feed.hpp"

#include <memory>
#include <string>

namespace tandemq {

class PairService;

class LogSender {
 public:
  // What the broker knows, and the standby gets too.
  struct Shared {
    LoginMemory& logins;
    ClientNotes& notes;
  };
  LogSender(const NodeParts& node, failover::PairController& controller, PairService& pair,
            Feed& feed, Shared shared_state);
  ~LogSender();

  // The peer has called. It replaces an earlier connection.
  void attach_link(PeerConnector::Link link, Hello&& hello);
  // Once a batch of the runner.
  void replicate(Instant now);
  // This node has called the peer while leading. The answer shows whether it may still lead.
  void query_peer(const PeerConnector::Link& link, Hello&& hello);

  [[nodiscard]] bool has_link() const { return link_ != nullptr; }
  [[nodiscard]] const std::string& peer() const { return peer_; }  // Node id; empty: never seen.
  [[nodiscard]] Position peer_end() const { return peer_end_; }

 private:
  void drop_link();
  void apply_quorum_change(Instant now);
  void poll_later();
  void report_superseded(const std::string& reason);  // Only the first call has an effect.
  void send(std::vector<Frame>&& frames);
  // What the standby does not know, as far as the link takes it at once.
  void share_logins();
  void share_notes(Instant now);

  const NodeParts& node_;
  failover::PairController& controller_;
  PairService& pair_;
  Feed& feed_;
  ClientRegistry& clients_;
  LoginMemory& logins_;
  bool logins_unsent_ = false;  // The standby has got none yet.
  ClientNotes& notes_;
  Instant notes_at_;  // Sent last.
  std::shared_ptr<spdlog::logger> log_;
  PeerConnector::Link link_;        // Of the standby.
  PeerConnector::Link query_link_;  // By which we have called.
  std::string peer_;
  Position peer_end_;
  Switchover::Phase switchover_phase_{};  // When it was looked at last.
  bool superseded_reported_ = false;
  std::string last_error_;  // The last one about node.state.
  FeedReader reader_;
};

}  // namespace tandemq
