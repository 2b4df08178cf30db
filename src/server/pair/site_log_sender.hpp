// SiteLogSender: the links to followers at other sites. It listens on follower.listen while this
// node is the primary, and performs the I/O for the FollowerFeed of each follower. It has its own
// thread: the core thread only passes it the last committed position, and never waits for it.
// Owned by OtherSites. The methods are for the core thread; the callbacks run on its own thread.
#pragma once

#include "base/os/entropy.hpp"
#include "base/os/worker_thread.hpp"
#include "base/rate_budget.hpp"
#include "config/config.hpp"
#include "replication/duplicate_watch.hpp"
#include "replication/follower_feed.hpp"
#include "replication/peer_link.hpp"
#include "server/core/clock.hpp"
#include "server/core/log.hpp"
#include "server/pair/node_status.hpp"

#include <atomic>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include <asio/steady_timer.hpp>

namespace tandemq {

class SiteLogSender {
 public:
  struct Callbacks {
    // Asks to retain the log from `from` on, up to `allowance` bytes beyond
    // replication.log_keep_bytes.
    std::function<void(Lsn from, std::uint64_t allowance)> keep_log;
    std::function<void(std::vector<FollowerStatus>)> changed;  // Called five times a second.
    std::function<void(const std::string& node, const HandoverUpdate&)> handover;
  };

  // Starts the thread that listens on follower.listen and feeds the followers. `secrets` are
  // NodeSettings::follower_keys.
  SiteLogSender(const Store& store, const Clock& clock, const Config& config,
                std::vector<std::string> secrets, FollowerFeed::Lead lead,
                std::shared_ptr<Logger> log, Callbacks callbacks);
  ~SiteLogSender();

  // Allows the records up to `lsn` to be sent to the followers.
  void committed(Lsn lsn) { committed_.store(lsn, std::memory_order_relaxed); }
  // Sets the keys for future connections.
  void reload(std::vector<std::string> secrets);
  // Sends a frame of a handover to the follower that the message names.
  void send(SiteHandover::Output::Message message);

 private:
  using Link = std::shared_ptr<PeerLink>;
  struct Remote {
    Remote(std::string name, const Store& store, const FollowerFeed::Lead& lead)
        : node(std::move(name)), feed(store, lead) {}

    std::string node;
    FollowerFeed feed;
    DuplicateWatch duplicates;
    Link link;  // Null while the follower is disconnected.
    std::string address;
    std::string version;
    Instant status_due_at;         // The time when the next NodeInfo is due.
    std::uint64_t full_syncs = 0;  // See FollowerStatus.
    std::uint64_t full_sync_rows = 0;
  };

  void open();
  void accept(asio::ip::tcp::socket socket);
  void await_hello(const Link& link);
  void on_hello(const Link& link, const Hello& hello);
  void on_frame(Remote& remote, Frame&& frame);
  void disconnect(Remote& remote, const std::string& reason);
  void flush(Remote& remote);
  void forward_handover_events(Remote& remote);
  void send_node_status(Remote& remote);
  void tick();
  void report();
  [[nodiscard]] FollowerStatus status_of(const Remote& remote) const;
  void refuse(const std::string& reason);

  const Store& store_;
  const Clock& clock_;
  const Config config_;
  std::vector<std::string> secrets_;
  const FollowerFeed::Lead lead_;
  std::shared_ptr<Logger> log_;
  const Callbacks callbacks_;
  std::atomic<Lsn> committed_{0};

  // The members below are used only by its own thread.
  WorkerThread worker_;
  Entropy entropy_;
  std::shared_ptr<asio::ssl::context> tls_;
  PeerListener listener_;
  asio::steady_timer timer_;
  RateBudget accept_budget_;
  std::vector<Link> waiting_;  // The connections without a Hello, oldest first.
  std::vector<std::unique_ptr<Remote>> remotes_;
  bool open_ = false;
  std::string open_error_;  // The last error of open().
  Instant open_again_at_;
  Instant refused_at_;  // The time of the last logged refusal.
  Instant reported_at_;
};

}  // namespace tandemq
