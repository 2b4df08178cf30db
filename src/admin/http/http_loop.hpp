// HttpLoop: the event loop of an HTTP server. One thread accepts connections, does the TLS
// handshakes, reads the requests, and sends responses that a client takes slowly. Only a complete
// request gets a worker thread, and a worker waits only for a client that it has trusted.
// The connections in the loop share a memory budget. When it is exhausted, the loop closes the
// oldest connection of the address that has the most. Owned by a server.
#pragma once

#include "admin/http/http_connection.hpp"
#include "base/time.hpp"
#include "os/descriptor.hpp"
#include "os/worker_pool.hpp"

#include <array>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <vector>

namespace tandemq {

class HttpLoop {
 public:
  static constexpr std::size_t kMemoryBudget = 12U << 20U;  // Bytes.
  static constexpr std::size_t kQueues = 2;
  static constexpr std::size_t kWorkersPerQueue = 4;  // Not counting those with a trusted client.

  struct Settings {
    const char* thread_name;
    int listening;         // A non-blocking socket that outlives the loop.
    Milliseconds timeout;  // The client's time to send a request, and to read the response.
    std::size_t workers_max;
  };
  struct Callbacks {
    std::function<void(HttpConnection&)> serve;  // Called on workers, several at a time.
    // The next two are optional, and called on the thread of the loop.
    // Returns a number below kQueues. A request never waits for those of another queue.
    std::function<std::size_t(const IncomingRequest&)> queue_of{};
    // Reports connections that were closed to make room, at most once a second. `network` is the
    // address of the last one, see network_of().
    std::function<void(const std::string& network, std::uint64_t count)> report_evicted{};
  };

  explicit HttpLoop(const Settings& settings);
  ~HttpLoop();  // Closes all connections, and returns when no callback runs any more.
  HttpLoop(const HttpLoop&) = delete;
  HttpLoop& operator=(const HttpLoop&) = delete;

  // Returns false, with errno set, if the constructor could not create its eventfd.
  [[nodiscard]] bool is_open() const { return static_cast<bool>(wakeup_); }
  void start(Callbacks callbacks);

  // ---- Any thread.
  // Stops or resumes accepting connections. Meanwhile new ones stay in the listen queue.
  void set_accepting(bool accepts);
  // Sets the TLS context for new connections. Open ones keep theirs.
  void set_tls(std::shared_ptr<SSL_CTX> tls) { tls_ = std::move(tls); }
  [[nodiscard]] bool has_tls() const { return tls_.load() != nullptr; }
  [[nodiscard]] const std::atomic<bool>& stopping() const { return stopping_; }

 private:
  using Time = std::chrono::steady_clock::time_point;
  enum class Stage : std::uint8_t { reading, queued, writing };
  struct Client {
    std::shared_ptr<HttpConnection> connection;  // Null once it has left the loop.
    std::string network;
    Stage stage;
    Time deadline;  // Does not apply while it is queued.
    std::size_t queue = 0;
  };

  void run();
  void poll_once();
  void accept_some();
  void add(std::shared_ptr<HttpConnection> connection, Stage stage);
  std::shared_ptr<HttpConnection> remove(Client& client);
  void advance(Client& client, bool is_ready);
  void make_room();
  void dispatch(std::size_t queue);
  // Answers the request, on a worker thread. Hands the connection back to the loop if an untrusted
  // client has not taken the whole response yet.
  void serve(std::shared_ptr<HttpConnection> connection, std::size_t queue);
  [[nodiscard]] std::size_t load_of(const Client& client) const;

  const Settings settings_;
  Callbacks callbacks_;
  std::atomic<std::shared_ptr<SSL_CTX>> tls_;
  std::atomic<bool> accepts_{true};
  std::atomic<bool> stopping_{false};
  std::array<std::atomic<std::size_t>, kQueues> busy_{};  // Workers, by queue.
  std::mutex mutex_;                                      // Guards `unsent_`.
  std::vector<std::shared_ptr<HttpConnection>> unsent_;   // Handed back by workers.

  // Only the thread of the loop uses these.
  std::vector<Client> clients_;                // The oldest first.
  std::map<std::string, std::size_t> counts_;  // Clients, by network.
  Time accept_at_{};
  Time report_at_{};
  std::uint64_t evicted_ = 0;  // Since the last report.
  std::string evicted_network_;

  std::optional<WorkerPool> workers_;
  std::thread thread_;
  const Descriptor wakeup_;  // An eventfd.
};

}  // namespace tandemq
