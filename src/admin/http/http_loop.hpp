// HttpLoop: the Asio event loop of an HTTP server. One thread accepts connections, does the TLS
// handshakes, reads the requests and sends the responses. Only a complete request gets a worker
// thread, and a worker waits only for a client that it has trusted.
// The connections in the loop share a memory budget. When it is exhausted, the loop closes the
// oldest connection of the address that has the most. Owned by a server.
#pragma once

#include "admin/http/http_connection.hpp"
#include "base/os/worker_pool.hpp"
#include "base/time.hpp"

#include <array>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include <asio/io_context.hpp>
#include <asio/posix/stream_descriptor.hpp>
#include <asio/steady_timer.hpp>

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

  // Asio throws std::system_error here if the process has no descriptors left.
  explicit HttpLoop(const Settings& settings);
  ~HttpLoop();  // Closes all connections, and returns when no callback runs any more.
  HttpLoop(const HttpLoop&) = delete;
  HttpLoop& operator=(const HttpLoop&) = delete;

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
  enum class Stage : std::uint8_t {
    reading,
    before_handshake,  // Waits for its turn to begin the TLS handshake.
    queued,            // Waits for a worker.
    ending             // Takes its response, or has missed the deadline for its request.
  };
  struct Client {
    std::shared_ptr<HttpConnection> connection;  // Null once it has left the loop.
    std::string network;
    Stage stage;
    Time deadline;  // Does not apply while it is queued.
    std::size_t queue = 0;
  };
  using ClientPtr = std::shared_ptr<Client>;

  // Has take_turn() run once, after the handlers that are ready.
  void schedule_turn();
  // Starts handshakes and workers, enforces the deadlines, and sets the timer for the next one.
  void take_turn();
  void accept_some();
  void start_handshakes();
  // Returns the oldest or newest such client of the address with the fewest connections, or null.
  [[nodiscard]] ClientPtr next_in(Stage stage, std::size_t queue, bool prefers_newest) const;
  // Returns the callback that queues the client's request.
  HttpConnection::Done on_request(const ClientPtr& client);
  ClientPtr add(std::shared_ptr<HttpConnection> connection, Stage stage);
  std::shared_ptr<HttpConnection> remove(Client& client);
  void close(Client& client);
  void make_room();
  void dispatch(std::size_t queue);
  // Answers the request, on a worker thread, and hands the connection back to the loop.
  void serve(const std::shared_ptr<HttpConnection>& connection, std::size_t queue);
  void leave_queue(std::size_t queue);
  [[nodiscard]] std::size_t load_of(const Client& client) const;

  const Settings settings_;
  Callbacks callbacks_;
  std::atomic<std::shared_ptr<SSL_CTX>> tls_;
  std::atomic<bool> accepts_{true};
  std::atomic<bool> stopping_{false};
  asio::io_context io_;

  // Only the thread of the loop uses these.
  asio::posix::stream_descriptor listening_;
  asio::steady_timer timer_;
  bool awaits_connection_ = false;
  bool has_turn_ = false;                      // take_turn() is scheduled.
  std::array<std::size_t, kQueues> busy_{};    // Workers, by queue.
  std::vector<ClientPtr> clients_;             // The oldest first.
  std::map<std::string, std::size_t> counts_;  // Clients, by network.
  Time accept_at_{};
  Time report_at_{};
  std::uint64_t evicted_ = 0;  // Since the last report.
  std::string evicted_network_;

  std::optional<WorkerPool> workers_;
  std::thread thread_;
};

}  // namespace tandemq
