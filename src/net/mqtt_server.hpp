// MqttServer: connects MQTT clients to the core: listeners, hubs with their threads, and slow login
// checks. The core thread runs the sockets if threads.net is 0, or while the load is low.
// Owned by node; core thread.
#pragma once

#include "base/result.hpp"
#include "config/config.hpp"
#include "core/clock.hpp"
#include "core/log.hpp"
#include "core/runner.hpp"
#include "net/acceptor.hpp"
#include "net/bridges.hpp"
#include "net/client_registry.hpp"
#include "net/http_logins.hpp"
#include "net/hub.hpp"
#include "net/hub_placement.hpp"
#include "net/listener.hpp"
#include "net/net_stats.hpp"
#include "net/net_thread.hpp"
#include "net/password_workers.hpp"
#include "net/tls/certificates.hpp"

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
    asio::io_context& io;  // The core's.
    const Clock& clock;
    const Config& config;
    Certificates& certificates;
    Runner& runner;
    ClientRegistry* clients = nullptr;  // Gets each connection. Null: there is no standby for it.
    std::shared_ptr<spdlog::logger> log;
  };

  explicit MqttServer(Parts parts);
  ~MqttServer();
  MqttServer(const MqttServer&) = delete;
  MqttServer& operator=(const MqttServer&) = delete;

  // Threads, and all that is ready before a listener is open. The hubs are the first sinks of the
  // runner. The error is for the operator.
  Result<void> start();
  // Binds all listeners, or none. Nothing is accepted before serve().
  Result<void> open();
  void serve();
  [[nodiscard]] bool serves() const { return serves_; }
  // Why open() would fail now; empty: it would succeed. Clients notice nothing.
  [[nodiscard]] std::string try_to_open();
  void close();  // The listeners and the bridges. Connected clients stay.
  [[nodiscard]] Bridges& bridges() { return bridges_; }

  void check_login(LoginToCheck&& check);
  [[nodiscard]] std::size_t password_checks_max() const;  // Under way at once.

  void set_limits();  // The configuration has changed.
  // The certificates have been read again. Returns lines for the operator.
  std::vector<std::string> set_certificates();

  [[nodiscard]] std::uint64_t connections() const { return acceptor_->connections(); }
  [[nodiscard]] Traffic traffic() const { return acceptor_->traffic(); }
  [[nodiscard]] NetStats stats() const;

 private:
  void build_hubs();
  [[nodiscard]] HubPlacement::Sample sample_load() const;
  void place_hubs(HubPlacement placement);  // Again after each interval.
  Result<int> connect_bridge();             // The other end of the socket. Any thread.
  HubCallbacks hub_callbacks(std::uint8_t sink);
  // Listeners and Acceptor belong to the thread that accepts. Waits until it has done `work`.
  void run_on_accept_thread(const std::function<void()>& work);
  Result<void> open_all();

  const Parts parts_;
  const Config& config_;
  PasswordWorkers password_workers_;
  std::unique_ptr<HttpLogins> http_logins_;  // Null: no auth.http_url.
  std::unique_ptr<Hub> core_hub_;            // With threads.net = 0.
  std::vector<std::unique_ptr<NetThread>> net_threads_;
  std::unique_ptr<Acceptor> acceptor_;
  std::vector<std::unique_ptr<Listener>> listeners_;
  Bridges bridges_;
  asio::steady_timer placement_timer_{parts_.io};
  bool serves_ = false;
};

// Returns the settings with the values of limits.max_connections and memory.max_bytes that apply to
// this process.
Config with_clients_max(const Config& config);

}  // namespace tandemq
