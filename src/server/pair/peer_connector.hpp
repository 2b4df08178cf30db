// PeerConnector: connects this node to its peer. It listens on replication.listen, dials
// replication.peer when PairLinks wants a link, and hands over the links whose peer is
// authenticated. A follower at another site dials follower.of instead, and does not listen. Other
// connections are refused, and logged once a minute. With failover.relay, a RelayAcceptor first
// takes the relayed connections out.
// Owned by PairLinks; core thread.
#pragma once

#include "base/os/entropy.hpp"
#include "base/rate_budget.hpp"
#include "base/time.hpp"
#include "config/config.hpp"
#include "replication/peer_link.hpp"
#include "server/core/clock.hpp"
#include "server/core/log.hpp"
#include "server/net/relay/relay_acceptor.hpp"

#include <cstddef>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>

namespace tandemq {

class PairLinks;

// Returns the identity that this node presents on a new connection, with a fresh nonce and
// `secrets[index]`. A second secret, if there is one, is accepted too.
Channel::Identity make_identity(const Config& config, const std::vector<std::string>& secrets,
                                std::size_t index, Entropy& entropy);

class PeerConnector {
 public:
  using Link = std::shared_ptr<PeerLink>;

  PeerConnector(asio::io_context& io, const Clock& clock, const Config& config,
                std::shared_ptr<Logger> log, PairLinks& links);
  ~PeerConnector();

  // Starts to listen and to dial. Fails if the secrets or the TLS files cannot be read, or if
  // replication.listen cannot be opened.
  Result<void> start();
  void stop();
  // Sets the secrets for future connections; see NodeSettings::secrets.
  void set_secrets(std::vector<std::string> secrets);
  // Dials at once, and briefly retries at short intervals. Called when the link has just been lost.
  void dial_now();
  // Returns why the last dial failed; empty if it succeeded.
  [[nodiscard]] const std::string& problem() const { return problem_; }
  [[nodiscard]] RelayRefusals relay_refusals() const {
    return relay_acceptor_ ? relay_acceptor_->refusals() : RelayRefusals();
  }

 private:
  void open_fallbacks();
  bool admit(const asio::ip::tcp::socket& socket);
  void accept(asio::ip::tcp::socket socket);
  void accept_link(asio::ip::tcp::socket socket);
  [[nodiscard]] RelayAcceptor::Callbacks relay_callbacks();
  void await_hello(const Link& link);
  void dial_later();
  void dial();
  void on_dial_failed(const std::string& reason);
  void on_connected(asio::ip::tcp::socket socket);
  bool forget(const Link& link);  // Stops tracking a pending link; false if it was not pending.
  void warn_throttled(const std::string& message, const std::string& caller = {});

  asio::io_context& io_;
  const Clock& clock_;
  const Config config_;
  std::shared_ptr<Logger> log_;
  PairLinks& links_;
  std::vector<std::string> secrets_;
  std::size_t secret_index_ = 0;  // The secret to dial with; the peer may not have the new one yet.
  std::shared_ptr<asio::ssl::context> tls_;
  Entropy entropy_;
  PeerListener listener_;
  std::list<PeerListener> fallbacks_;
  PeerDialler dialler_;
  std::optional<RelayAcceptor> relay_acceptor_;  // Empty without failover.relay.
  RateBudget peer_budget_;              // The rate limit for connections from the peer's addresses.
  RateBudget unlisted_budget_;          // The rate limit for all other addresses.
  std::vector<std::string> addresses_;  // The peer's addresses, which are dialled in turn.
  // The host from which the peer last connected. Behind NAT it is none of those addresses.
  std::string proven_caller_;
  std::size_t next_address_ = 0;
  std::string failures_;  // The errors of the addresses tried so far in this round.
  bool all_refused_ = false;
  // The address on which the peer is known to listen, because this standby has dialled it there.
  std::optional<std::size_t> proven_address_;
  asio::steady_timer timer_;
  std::vector<Link> waiting_;  // The accepted connections without a Hello, oldest first.
  Link dialled_;               // The outgoing connection, until its handshake is complete.
  std::string problem_;
  bool dialling_ = false;
  Milliseconds dial_after_ = 250ms;
  std::map<std::string, Instant> warned_at_;  // The time of each recent warning, by message.
};

}  // namespace tandemq
