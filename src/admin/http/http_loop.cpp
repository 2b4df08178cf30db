#include "admin/http/http_loop.hpp"

#include "access/login_throttle.hpp"
#include "base/os/thread_name.hpp"

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <future>
#include <utility>

#include <asio/executor_work_guard.hpp>
#include <asio/post.hpp>
#include <sys/socket.h>

namespace tandemq {
namespace {

// A handshake costs a hundred times as much as an accept. With few of them for each turn, most
// connections of a flood are evicted before they cost one, and the listen queue stays short.
constexpr int kHttpAcceptsPerTurn = 64;
constexpr std::size_t kHttpHandshakesPerTurn = 2;
constexpr Milliseconds kAcceptPause = 100ms;  // After accept() fails for lack of files.
constexpr Seconds kEvictionReportInterval = 1s;
constexpr Seconds kLongestHttpWait = 1h;
// A cancellation can miss a TLS read, which has several steps. The connection is then closed.
constexpr Seconds kCancelledReadTimeout = 1s;
constexpr std::size_t kBrowserConnections = 8;  // An address with so many is not at a disadvantage.

// The signals of the process are for the core thread. The workers inherit the mask.
void block_signals() {
  sigset_t all;
  sigfillset(&all);
  pthread_sigmask(SIG_BLOCK, &all, nullptr);
}

}  // namespace

HttpLoop::HttpLoop(const Settings& settings)
    : settings_(settings),
      listening_(io_, settings.listening),
      timer_(io_),
      workers_(std::in_place, settings.workers_max, [] { name_thread("requests"); }) {}

// The loop outlasts the workers, because it sends their last responses.
HttpLoop::~HttpLoop() {
  stopping_ = true;
  if (thread_.joinable()) {
    std::promise<void> noticed;  // From then on, the loop does not use `workers_`.
    const std::future<void> has_noticed = noticed.get_future();
    asio::post(io_, [&noticed] { noticed.set_value(); });
    has_noticed.wait();
    workers_.reset();
    asio::post(io_, [this] { io_.stop(); });
    thread_.join();
  }
  listening_.release();
}

void HttpLoop::start(Callbacks callbacks) {
  callbacks_ = std::move(callbacks);
  thread_ = std::thread([this] {
    name_thread(settings_.thread_name);
    block_signals();
    const auto work = asio::make_work_guard(io_);
    schedule_turn();
    io_.run();
    for (const ClientPtr& client : clients_) close(*client);
  });
}

void HttpLoop::set_accepting(bool accepts) {
  accepts_ = accepts;
  asio::post(io_, [this] { schedule_turn(); });
}

void HttpLoop::schedule_turn() {
  if (!std::exchange(has_turn_, true)) asio::post(io_, [this] { take_turn(); });
}

void HttpLoop::take_turn() {
  has_turn_ = false;
  if (stopping_) return;
  start_handshakes();
  for (std::size_t queue = 0; queue < kQueues; ++queue) dispatch(queue);
  std::erase_if(clients_, [](const ClientPtr& client) { return !client->connection; });

  const Time now = Time::clock::now();
  Time next = now < accept_at_ ? accept_at_ : now + kLongestHttpWait;
  for (const ClientPtr& client : clients_) {
    if (client->stage == Stage::queued) continue;
    if (now >= client->deadline && client->stage == Stage::reading) {
      client->connection->abandon_request();
      client->stage = Stage::ending;
      client->deadline = now + kCancelledReadTimeout;
    }
    if (now >= client->deadline) close(*client);
    next = std::min(next, client->deadline);
  }
  if (evicted_ > 0 && now >= report_at_) {
    if (callbacks_.report_evicted) callbacks_.report_evicted(evicted_network_, evicted_);
    evicted_ = 0;
    report_at_ = now + kEvictionReportInterval;
  }
  timer_.expires_at(evicted_ > 0 ? std::min(next, report_at_) : next);
  timer_.async_wait([this](const asio::error_code& error) {
    if (!error) schedule_turn();
  });
  if (accepts_ && now >= accept_at_ && !std::exchange(awaits_connection_, true))
    listening_.async_wait(asio::posix::descriptor_base::wait_read,
                          [this](const asio::error_code&) { accept_some(); });
}

// Asio's acceptor cannot set SOCK_CLOEXEC, so child processes would inherit its connections.
void HttpLoop::accept_some() {
  awaits_connection_ = false;
  schedule_turn();
  for (int i = 0; i < kHttpAcceptsPerTurn && accepts_ && !stopping_; ++i) {
    Descriptor accepted(accept4(settings_.listening, nullptr, nullptr, SOCK_CLOEXEC));
    if (!accepted) {
      if (errno != EAGAIN && errno != ECONNABORTED) accept_at_ = Time::clock::now() + kAcceptPause;
      return;
    }
    const auto connection =
        std::make_shared<HttpConnection>(io_, std::move(accepted), tls_.load(), stopping_);
    connection->detect_tls([this, client = add(connection, Stage::reading)](bool uses_tls) {
      if (!client->connection) return;
      if (!uses_tls) return client->connection->read_request(on_request(client));
      client->stage = Stage::before_handshake;
      schedule_turn();
    });
    make_room();
  }
}

// The address with the fewest connections goes first. Of these the newest and the oldest connection
// take turns, so that neither stalled nor fresh ones starve the others.
void HttpLoop::start_handshakes() {
  for (std::size_t i = 0; i < kHttpHandshakesPerTurn; ++i) {
    const ClientPtr client = next_in(Stage::before_handshake, 0, i % 2 == 0);
    if (!client) return;
    client->stage = Stage::reading;
    client->connection->read_tls_request(on_request(client));
    make_room();
  }
  schedule_turn();
}

HttpLoop::ClientPtr HttpLoop::next_in(Stage stage, std::size_t queue, bool prefers_newest) const {
  ClientPtr next;
  for (const ClientPtr& client : clients_) {
    if (!client->connection || client->stage != stage || client->queue != queue) continue;
    if (!next || load_of(*client) < load_of(*next) ||
        (prefers_newest && load_of(*client) == load_of(*next)))
      next = client;
  }
  return next;
}

HttpConnection::Done HttpLoop::on_request(const ClientPtr& client) {
  return [this, client](bool has_request) {
    if (!has_request || !client->connection) return close(*client);
    client->stage = Stage::queued;
    if (callbacks_.queue_of) client->queue = callbacks_.queue_of(client->connection->request());
    schedule_turn();
  };
}

HttpLoop::ClientPtr HttpLoop::add(std::shared_ptr<HttpConnection> connection, Stage stage) {
  std::string network = network_of(connection->address());
  ++counts_[network];
  return clients_.emplace_back(std::make_shared<Client>(Client{
      std::move(connection), std::move(network), stage, Time::clock::now() + settings_.timeout}));
}

std::shared_ptr<HttpConnection> HttpLoop::remove(Client& client) {
  if (--counts_.at(client.network) == 0) counts_.erase(client.network);
  return std::exchange(client.connection, nullptr);
}

void HttpLoop::close(Client& client) {
  if (client.connection) remove(client)->close();
  schedule_turn();
}

std::size_t HttpLoop::load_of(const Client& client) const {
  return client.connection ? std::max(counts_.at(client.network), kBrowserConnections) : 0;
}

void HttpLoop::make_room() {
  std::size_t bytes = 0;
  std::size_t count = 0;
  for (const ClientPtr& client : clients_) {
    if (!client->connection) continue;
    bytes += client->connection->memory_max();
    ++count;
  }
  for (; bytes > kMemoryBudget && count > 1; --count) {
    Client& victim = **std::ranges::max_element(
        clients_, {}, [this](const ClientPtr& client) { return load_of(*client); });
    bytes -= victim.connection->memory_max();
    close(victim);
    evicted_network_ = victim.network;
    ++evicted_;
  }
}

void HttpLoop::dispatch(std::size_t queue) {
  while (busy_[queue] < kWorkersPerQueue) {
    const ClientPtr next = next_in(Stage::queued, queue, false);
    if (!next) return;
    if (workers_->run([this, queue, connection = remove(*next)] { serve(connection, queue); })) {
      ++busy_[queue];
    } else {
      evicted_network_ = next->network;
      ++evicted_;
    }
  }
}

void HttpLoop::serve(const std::shared_ptr<HttpConnection>& connection, std::size_t queue) {
  connection->on_trust([this, queue] { asio::post(io_, [this, queue] { leave_queue(queue); }); });
  callbacks_.serve(*connection);
  asio::post(io_, [this, connection, queue] {
    if (connection->is_trusted()) return connection->close();
    connection->flush([this, client = add(connection, Stage::ending)](bool) { close(*client); });
    make_room();
    leave_queue(queue);
  });
}

void HttpLoop::leave_queue(std::size_t queue) {
  --busy_[queue];
  schedule_turn();
}

}  // namespace tandemq
