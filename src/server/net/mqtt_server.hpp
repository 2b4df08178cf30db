// MqttServer connects MQTT clients to the core. It owns the listeners, the hubs with their threads,
// the bridges and the slow login checks. The core thread serves the sockets if threads.net is 0, or
// while the load is low. Owned by Node; core thread.
#pragma once

#include "base/result.hpp"
#include "config/config.hpp"
#include "server/core/clock.hpp"
#include "server/core/log.hpp"
#include "server/core/runner.hpp"
#include "server/net/acceptor.hpp"
#include "server/net/bridges.hpp"
#include "server/net/client_registry.hpp"
#include "server/net/http_logins.hpp"
#include "server/net/hub.hpp"
#include "server/net/hub_placement.hpp"
#include "server/net/listener.hpp"
#include "server/net/net_event.hpp"
#include "server/net/net_thread.hpp"
#include "server/net/password_workers.hpp"
#include "server/net/tls/certificates.hpp"

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>

namespace tandemq {

class MqttServer {
 public:
  struct Parts {
    asio::io_context& io;  // The core thread's loop.
    const Clock& clock;
    const Config& config;
    Certificates& certificates;
    Runner& runner;
    ClientRegistry* clients = nullptr;  // Receives each connection, for the standby. May be null.
    std::shared_ptr<Logger> log;
  };

  explicit MqttServer(Parts parts);
  ~MqttServer();
  MqttServer(const MqttServer&) = delete;
  MqttServer& operator=(const MqttServer&) = delete;

  // Creates the hubs and starts the threads, but opens no listener. The hubs become the first sinks
  // of the runner. The error is for the operator.
  Result<void> start();
  // Opens all listeners, or none, with the relay's sockets if there are any. Nothing is accepted
  // before serve().
  Result<void> open(OpenSockets inherited);
  void serve();
  [[nodiscard]] bool serves() const { return serves_; }
  // Returns the reason why open() would fail now, or "" if it would succeed. Clients notice
  // nothing. Skips the listeners that the relay checks.
  [[nodiscard]] std::string try_to_open();
  // Closes the listeners and stops the bridges, but keeps connected clients. Returns the sockets of
  // the relayed listeners, which listen until they are destroyed.
  OpenSockets close();
  // Stops the threads, sends the remaining clients their pending output, and ends their
  // connections. Call it once the core thread's loop has ended.
  void finish();
  // Passes a client of the standby to its listener. Only after serve().
  void accept_relayed(RelayedClient client);
  [[nodiscard]] Bridges& bridges() { return bridges_; }

  // Starts a slow login check, whose result is passed to the runner.
  void check_login(LoginToCheck&& check);
  // Returns how many password checks may be pending at once.
  [[nodiscard]] std::size_t password_checks_max() const;

  // Applies the configured limits to the running server after they have changed.
  void set_limits();
  // Passes reloaded certificates to the listeners. Returns warnings for the operator.
  std::vector<std::string> set_certificates();

  [[nodiscard]] std::uint64_t connections() const { return acceptor_->connections(); }
  [[nodiscard]] Traffic traffic() const { return acceptor_->traffic(); }
  [[nodiscard]] NetStats stats() const;

 private:
  void build_hubs();
  [[nodiscard]] HubPlacement::Sample sample_load() const;
  // Moves the hubs according to the load, and repeats after each interval.
  void place_hubs(HubPlacement placement);
  // Connects a bridge to this broker through a socket pair: gives one end to a hub, and returns the
  // descriptor of the other. Any thread.
  Result<int> connect_bridge();
  HubCallbacks hub_callbacks(std::uint8_t sink);
  [[nodiscard]] asio::io_context& accept_io() const;
  // Runs `work` on the thread that owns the listeners and the Acceptor, and waits for it.
  void run_on_accept_thread(const std::function<void()>& work);
  Result<void> open_all(OpenSockets inherited);

  const Parts parts_;
  const Config& config_;
  PasswordWorkers password_workers_;
  std::unique_ptr<HttpLogins> http_logins_;  // Null without auth.http_url.
  std::unique_ptr<Hub> core_hub_;            // Set only if threads.net is 0.
  std::vector<std::unique_ptr<NetThread>> net_threads_;
  std::unique_ptr<Acceptor> acceptor_;
  std::vector<std::unique_ptr<Listener>> listeners_;
  Bridges bridges_;
  const pthread_t core_thread_ = ::pthread_self();  // Not its SpareThread, which has another clock.
  asio::steady_timer placement_timer_{parts_.io};
  bool serves_ = false;
};

// Returns a copy of `config` in which memory.max_bytes and limits.max_connections have their
// effective values, given this process's memory and its limit on open files.
Config with_clients_max(const Config& config);

}  // namespace tandemq
