#include "admin/http/http_loop.hpp"

#include "access/login_throttle.hpp"
#include "os/thread_name.hpp"

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <utility>

#include <poll.h>
#include <sys/eventfd.h>
#include <sys/socket.h>

namespace tandemq {
namespace {

// A handshake costs a hundred times as much as an accept. With few of them for each poll, most
// connections of a flood are evicted before they cost one, and the listen queue stays short.
constexpr int kAcceptsPerPoll = 64;
constexpr std::size_t kHandshakesPerPoll = 2;
constexpr Milliseconds kAcceptPause = 100ms;  // After accept() fails for lack of files.
constexpr Seconds kEvictionReportInterval = 1s;
constexpr Seconds kLongestPoll = 1h;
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
      workers_(std::in_place, settings.workers_max, [] { name_thread("requests"); }),
      wakeup_(eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)) {}

HttpLoop::~HttpLoop() {
  if (!is_open()) return;
  stopping_ = true;
  eventfd_write(wakeup_.number(), 1);
  if (thread_.joinable()) thread_.join();
}

void HttpLoop::start(Callbacks callbacks) {
  callbacks_ = std::move(callbacks);
  thread_ = std::thread([this] { run(); });
}

void HttpLoop::set_accepting(bool accepts) {
  accepts_ = accepts;
  eventfd_write(wakeup_.number(), 1);
}

void HttpLoop::run() {
  name_thread(settings_.thread_name);
  block_signals();
  while (!stopping_) {
    poll_once();
    std::vector<std::shared_ptr<HttpConnection>> unsent;
    {
      const std::lock_guard lock(mutex_);
      unsent.swap(unsent_);
    }
    for (auto& connection : unsent) add(std::move(connection), Stage::writing);
    for (std::size_t queue = 0; queue < kQueues; ++queue) dispatch(queue);
    std::erase_if(clients_, [](const Client& client) { return !client.connection; });
    if (const Time now = Time::clock::now(); evicted_ > 0 && now >= report_at_) {
      if (callbacks_.report_evicted) callbacks_.report_evicted(evicted_network_, evicted_);
      evicted_ = 0;
      report_at_ = now + kEvictionReportInterval;
    }
  }
  workers_.reset();
  // Closing a TLS connection writes to it, which must not raise SIGPIPE in another thread.
  clients_.clear();
  unsent_.clear();
}

void HttpLoop::poll_once() {
  const Time now = Time::clock::now();
  const bool is_paused = now < accept_at_;
  Time until = is_paused ? accept_at_ : now + kLongestPoll;
  if (evicted_ > 0) until = std::min(until, report_at_);
  std::vector<pollfd> watched;
  watched.reserve(clients_.size() + 2);
  for (const Client& client : clients_) {
    const bool waits = client.stage != Stage::queued;
    watched.push_back(
        {waits ? client.connection->socket() : -1, client.connection->awaited_events(), 0});
    if (waits) until = std::min(until, client.deadline);
  }
  watched.push_back({wakeup_.number(), POLLIN, 0});
  watched.push_back({accepts_ && !is_paused ? settings_.listening : -1, POLLIN, 0});
  const auto wait = std::chrono::ceil<Milliseconds>(std::max(until, now) - now);
  poll(watched.data(), watched.size(), static_cast<int>(wait.count()));
  eventfd_t wakeups = 0;
  eventfd_read(wakeup_.number(), &wakeups);
  std::vector<Client*> handshakes;
  for (std::size_t i = 0; i < clients_.size(); ++i) {
    Client& client = clients_[i];
    const bool is_ready = watched[i].revents != 0;
    const bool is_costly = is_ready && client.connection && client.connection->may_do_handshake();
    if (is_costly) handshakes.push_back(&client);
    advance(client, is_ready && !is_costly);
  }
  // The address with the fewest connections goes first. Of these the newest and the oldest
  // connection take turns, so that neither stalled nor fresh ones starve the others.
  std::erase_if(handshakes, [](const Client* client) { return !client->connection; });
  for (std::size_t i = 0; i < kHandshakesPerPoll && !handshakes.empty(); ++i) {
    const auto is_less_loaded = [this](const Client* one, const Client* other) {
      return load_of(*one) < load_of(*other);
    };
    Client* const next =
        i % 2 == 0 ? *std::min_element(handshakes.rbegin(), handshakes.rend(), is_less_loaded)
                   : *std::min_element(handshakes.begin(), handshakes.end(), is_less_loaded);
    std::erase(handshakes, next);
    advance(*next, true);
  }
  if (watched.back().revents != 0) accept_some();
}

void HttpLoop::accept_some() {
  for (int i = 0; i < kAcceptsPerPoll && accepts_ && !stopping_; ++i) {
    const int socket = accept4(settings_.listening, nullptr, nullptr, SOCK_CLOEXEC | SOCK_NONBLOCK);
    if (socket < 0) {
      if (errno != EAGAIN && errno != ECONNABORTED) accept_at_ = Time::clock::now() + kAcceptPause;
      return;
    }
    add(std::make_shared<HttpConnection>(socket, tls_.load(), stopping_), Stage::reading);
  }
}

void HttpLoop::add(std::shared_ptr<HttpConnection> connection, Stage stage) {
  std::string network = network_of(connection->address());
  ++counts_[network];
  clients_.push_back(
      {std::move(connection), std::move(network), stage, Time::clock::now() + settings_.timeout});
  make_room();
}

std::shared_ptr<HttpConnection> HttpLoop::remove(Client& client) {
  if (--counts_.at(client.network) == 0) counts_.erase(client.network);
  return std::exchange(client.connection, nullptr);
}

void HttpLoop::advance(Client& client, bool is_ready) {
  using Progress = HttpConnection::Progress;
  if (!client.connection || client.stage == Stage::queued) return;
  HttpConnection& connection = *client.connection;
  const bool reads = client.stage == Stage::reading;
  Progress progress = Progress::waiting;
  if (is_ready) progress = reads ? connection.read_request() : connection.flush();
  if (progress == Progress::waiting && Time::clock::now() >= client.deadline)
    progress = reads ? connection.abandon_request() : Progress::closed;
  if (progress == Progress::done && reads) {
    client.stage = Stage::queued;
    if (callbacks_.queue_of) client.queue = callbacks_.queue_of(connection.request());
  } else if (progress != Progress::waiting) {
    remove(client);
  }
  if (is_ready) make_room();  // The client may have begun a TLS handshake.
}

std::size_t HttpLoop::load_of(const Client& client) const {
  return client.connection ? std::max(counts_.at(client.network), kBrowserConnections) : 0;
}

void HttpLoop::make_room() {
  std::size_t bytes = 0;
  std::size_t count = 0;
  for (const Client& client : clients_) {
    if (!client.connection) continue;
    bytes += client.connection->memory_max();
    ++count;
  }
  for (; bytes > kMemoryBudget && count > 1; --count) {
    Client& victim = *std::ranges::max_element(
        clients_, {}, [this](const Client& client) { return load_of(client); });
    bytes -= remove(victim)->memory_max();
    evicted_network_ = victim.network;
    ++evicted_;
  }
}

// Serves the address with the fewest connections first, and of these the oldest request.
void HttpLoop::dispatch(std::size_t queue) {
  while (busy_[queue] < kWorkersPerQueue) {
    Client* next = nullptr;
    for (Client& client : clients_)
      if (client.connection && client.stage == Stage::queued && client.queue == queue &&
          (next == nullptr || load_of(client) < load_of(*next)))
        next = &client;
    if (next == nullptr) return;
    ++busy_[queue];
    if (!workers_->run([this, queue, connection = remove(*next)]() mutable {
          serve(std::move(connection), queue);
        })) {
      --busy_[queue];
      evicted_network_ = next->network;
      ++evicted_;
    }
  }
}

void HttpLoop::serve(std::shared_ptr<HttpConnection> connection, std::size_t queue) {
  const auto leave_queue = [this, queue] {
    --busy_[queue];
    eventfd_write(wakeup_.number(), 1);
  };
  connection->on_trust(leave_queue);
  callbacks_.serve(*connection);
  if (connection->is_trusted()) return;
  if (connection->flush() == HttpConnection::Progress::waiting) {
    const std::lock_guard lock(mutex_);
    unsent_.push_back(connection);
  }
  connection.reset();
  leave_queue();
}

}  // namespace tandemq
