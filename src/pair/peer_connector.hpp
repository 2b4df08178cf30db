// PeerConnector: connects this node and its peer. It listens on replication.listen, dials
// replication.peer on request, and hands over links whose peer is authenticated. Of a follower at
// another site the peer is the pair: it dials follower.of and does not listen. Other connections
// are refused, and logged once a minute.
// Owned by PairLinks; core thread.
#pragma once

#include "base/rate_budget.hpp"
#include "base/time.hpp"
#include "config/config.hpp"
#include "core/clock.hpp"
#include "core/log.hpp"
#include "os/entropy.hpp"
#include "replication/peer_link.hpp"

#include <cstddef>
#include <list>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>

namespace tandemq {

class PairLinks;

// The identity that this node presents on a new connection, with the secret at `index`.
Channel::Identity make_identity(const Config& config, const std::vector<std::string>& secrets,
                                std::size_t index, Entropy& entropy);

class PeerConnector {
 public:
  using Link = std::shared_ptr<PeerLink>;

  PeerConnector(asio::io_context& io, const Clock& clock, const Config& config,
                std::shared_ptr<spdlog::logger> log, PairLinks& links);
  ~PeerConnector();

  Result<void> start();
  void stop();
  // See NodeSettings::secrets. For the connections that come from now on.
  void set_secrets(std::vector<std::string> secrets);
  // The link has just been lost: the peer is dialled now and not a little later.
  void dial_now();
  // Why the last dial came to nothing; empty: it did not.
  [[nodiscard]] const std::string& problem() const { return problem_; }

 private:
  void open_fallbacks();
  bool admit(const asio::ip::tcp::socket& socket);
  void accept(asio::ip::tcp::socket socket);
  void await_hello(const Link& link);
  void dial_later();
  void dial();
  void on_dial_failed(const std::string& reason);
  void on_connected(asio::ip::tcp::socket socket);
  bool forget(const Link& link);  // False: it did not wait.
  void warn_throttled(const std::string& message, const std::string& caller = {});

  asio::io_context& io_;
  const Clock& clock_;
  const Config config_;
  std::shared_ptr<spdlog::logger> log_;
  PairLinks& links_;
  std::vector<std::string> secrets_;
  std::size_t secret_index_ = 0;  // The peer may not have the new one yet.
  std::shared_ptr<asio::ssl::context> tls_;
  Entropy entropy_;
  PeerListener listener_;
  std::list<PeerListener> fallbacks_;
  PeerDialler dialler_;
  RateBudget peer_budget_;              // Connections from the peer's addresses,
  RateBudget unlisted_budget_;          // and from others.
  std::vector<std::string> addresses_;  // Dialled in turn.
  std::size_t next_address_ = 0;
  std::string failures_;  // Of the addresses before that one.
  bool all_refused_ = false;
  asio::steady_timer timer_;
  std::vector<Link> waiting_;  // Connections that are not authenticated yet; the oldest first.
  Link dialled_;               // The peer has not answered yet.
  std::string problem_;
  bool dialling_ = false;
  Milliseconds dial_after_ = 250ms;
  std::map<std::string, Instant> warned_at_;  // Sentences, and when.
};

}  // namespace tandemq
