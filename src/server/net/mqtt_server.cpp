#include "server/net/mqtt_server.hpp"

#include "base/ensure.hpp"
#include "base/file_budget.hpp"
#include "base/os/entropy.hpp"
#include "base/os/process_limits.hpp"
#include "base/os/tick.hpp"
#include "config/files.hpp"
#include "config/net_threads.hpp"
#include "server/core/memory_guard.hpp"
#include "server/net/relay/relay_acceptor.hpp"
#include "server/net/relay/relayed_listeners.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <future>
#include <utility>

#include <asio/post.hpp>
#include <sys/socket.h>

namespace tandemq {

Config with_clients_max(const Config& config) {
  Config known = with_memory_limit(config);
  std::uint64_t files = open_files_max();
  const std::uint32_t threads = parse_net_threads(config.threads_net, UINT32_MAX).value_or(0U);
  if (files > 0) files -= std::min(extra_net_thread_files(threads), files - 1);  // 0 is unknown.
  if (uses_relay(config)) files -= std::min<std::uint64_t>(RelayAcceptor::kFilesMax, files / 2);
  known.limits.max_connections =
      clients_max(config.limits.max_connections, files, known.memory.max_bytes);
  return known;
}

MqttServer::MqttServer(Parts parts)
    : parts_(std::move(parts)),
      config_(parts_.config),
      password_workers_(
          buffer_sizes(with_memory_limit(config_).memory).hashes_bytes,
          [this](PasswordChecked checked) { parts_.runner.put_login_result(std::move(checked)); }),
      bridges_(parts_.runner, parts_.clock, parts_.log, config_.limits.max_packet_size,
               [this] { return connect_bridge(); }) {}

MqttServer::~MqttServer() {
  // The threads use the members that are destroyed next.
  for (const auto& thread : net_threads_) thread->stop();
  listeners_.clear();
}

Result<void> MqttServer::start() {
  if (!config_.auth.http_url.empty()) {
    auto made = HttpLogins::make(
        config_.auth, Entropy().take_bytes(16),
        {[this](PasswordChecked checked) { parts_.runner.put_login_result(std::move(checked)); },
         [this] { return parts_.clock.now(); },
         [log = parts_.log](const std::string& text) {
           log->warn("{}: logins are refused", text);
         }});
    if (!made) return tl::unexpected(std::move(made.error()));
    http_logins_ = std::move(*made);
  }
  build_hubs();
  for (const auto& thread : net_threads_) thread->start();
  return {};
}

HubPlacement::Sample MqttServer::sample_load() const {
  HubPlacement::Sample sample{
      std::chrono::steady_clock::now(), StepTimer::cpu_time_of(core_thread_), {}};
  for (const auto& thread : net_threads_) sample.net_cpu += thread->cpu_time();
  return sample;
}

void MqttServer::place_hubs(HubPlacement placement) {
  const bool shares = placement.shares_core_thread();
  for (const auto& thread : net_threads_)
    if (thread->hub().loop().is_on_core() != shares) thread->hub().share_core_thread(shares);
  placement_timer_.expires_at(next_tick(HubPlacement::kInterval));
  placement_timer_.async_wait([this, placement](const asio::error_code& error) mutable {
    if (error) return;
    placement.add(sample_load());
    place_hubs(placement);
  });
}

namespace {

// Only the core thread moves a hub away from the core, so the check cannot become outdated.
std::function<void(bool)> polling_of(Hub& hub) {
  return [&hub](bool polls) {
    if (!hub.loop().is_on_core()) return;
    polls ? hub.poller().poll() : hub.poller().watch();
  };
}

}  // namespace

void MqttServer::build_hubs() {
  std::vector<Hub*> hubs;
  const ListenerLimits limits(with_clients_max(config_));
  const auto threads = parse_net_threads(config_.threads_net, processors_available());
  ENSURE(threads, "the settings were checked");
  for (std::uint32_t i = 0; i < *threads; ++i) {
    const auto number = static_cast<std::uint8_t>(i);
    net_threads_.push_back(std::make_unique<NetThread>(number, limits, hub_callbacks(number)));
    NetThread& thread = *net_threads_.back();
    const std::uint8_t sink = parts_.runner.add_sink(
        {[&thread](Outputs&& outputs) { thread.execute(std::move(outputs)); },
         [&thread](std::size_t count) { thread.events_processed(count); },
         polling_of(thread.hub())});
    ENSURE(sink == number, "the hubs are the first sinks");
    hubs.push_back(&thread.hub());
  }
  if (hubs.empty()) {
    core_hub_ = std::make_unique<Hub>(parts_.io, std::uint8_t{0}, limits, hub_callbacks(0));
    Hub& hub = *core_hub_;
    const std::uint8_t sink = parts_.runner.add_sink(
        {[&hub](Outputs&& outputs) { hub.execute(std::move(outputs)); },
         [&hub](std::size_t count) { hub.events_processed(count); }, polling_of(hub)});
    ENSURE(sink == 0, "the hub is the first sink");
    hubs.push_back(&hub);
  }
  acceptor_ = std::make_unique<Acceptor>(
      std::move(hubs), limits, split_file_limit(open_files_max()).pending,
      [log = parts_.log](const std::string& text) { log->warn("{}", text); });
}

HubCallbacks MqttServer::hub_callbacks(std::uint8_t sink) {
  HubCallbacks callbacks;
  Runner& runner = parts_.runner;
  callbacks.core = &parts_.io;
  callbacks.put_events = [&runner, &core = parts_.io, sink](std::vector<Event>& events) {
    if (core.get_executor().running_in_this_thread()) return runner.run_events(sink, events);
    runner.put_events(sink, events);
  };
  callbacks.pass_on = [this](std::uint8_t to, ForwardBatch&& batch) {
    net_threads_[to]->pass_on(std::move(batch));
  };
  if (ClientRegistry* const clients = parts_.clients) {
    callbacks.opened = [clients](ConnectionId id, const FourTuple& ends) {
      clients->opened(id, ends);
    };
    callbacks.closed = [clients](ConnectionId id) { clients->closed(id); };
  }
  callbacks.handshake_failed = [log = parts_.log](const std::string& text) {
    log->info("{}", text);
  };
  return callbacks;
}

// ---------------------------------------------------------------- listeners

asio::io_context& MqttServer::accept_io() const {
  return net_threads_.empty() ? parts_.io : net_threads_.front()->io();
}

void MqttServer::run_on_accept_thread(const std::function<void()>& work) {
  if (net_threads_.empty()) return work();
  std::promise<void> done;
  asio::post(accept_io(), [&] {
    work();
    done.set_value();
  });
  done.get_future().wait();
}

Result<void> MqttServer::open(OpenSockets inherited) {
  Result<void> opened;
  run_on_accept_thread([&] {
    opened = open_all(std::move(inherited));
    if (!opened) listeners_.clear();
  });
  return opened;
}

Result<void> MqttServer::open_all(OpenSockets inherited) {
  inherited.resize(config_.listeners.size());
  for (std::size_t i = 0; i < config_.listeners.size(); ++i) {
    ListenerConfig numbered = config_.listeners[i];
    numbered.number = static_cast<std::uint16_t>(i + 1);
    listeners_.push_back(std::make_unique<Listener>(accept_io(), numbered, *acceptor_,
                                                    parts_.certificates.contexts()[i]));
    if (auto opened = listeners_.back()->open(std::move(inherited[i])); !opened) return opened;
  }
  return {};
}

void MqttServer::serve() {
  run_on_accept_thread([this] {
    for (const auto& listener : listeners_) listener->start();
  });
  for (const auto& listener : listeners_)
    for (const std::string& url : listener->bound_urls()) parts_.log->info("listening on {}", url);
  serves_ = true;
  if (!net_threads_.empty() && !config_.threads_net_always) place_hubs(HubPlacement(sample_load()));
}

std::string MqttServer::try_to_open() {
  std::string blocker;
  for (const ListenerConfig& config : config_.listeners) {
    if (is_relayed(config, config_)) continue;
    if (const auto tried = ListenerSockets(parts_.io, config, {}).try_to_open(); !tried)
      blocker = tried.error().text;
  }
  return blocker;
}

OpenSockets MqttServer::close() {
  bridges_.stop();
  OpenSockets relayed;
  run_on_accept_thread([&] {
    for (std::size_t i = 0; i < listeners_.size(); ++i) {
      if (is_relayed(config_.listeners[i], config_)) {
        relayed.resize(i + 1);
        relayed.back() = listeners_[i]->release();
      }
      listeners_[i]->close();
    }
  });
  return relayed;
}

void MqttServer::finish() {
  for (const auto& thread : net_threads_) thread->stop();
  for (const auto& thread : net_threads_) thread->finish();
  if (core_hub_) core_hub_->finish();
}

void MqttServer::accept_relayed(RelayedClient client) {
  asio::post(accept_io(), [this, relayed = std::move(client)]() mutable {
    Listener& listener = *listeners_[relayed.listener];
    listener.accept_relayed(std::move(relayed));
  });
}

Result<int> MqttServer::connect_bridge() {
  std::array<int, 2> ends{};
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, ends.data()) != 0)
    return failure("this broker has no socket left: {}", std::strerror(errno));
  auto origin = std::make_unique<Origin>();
  origin->address = "bridge";
  origin->listener = "bridge";
  origin->admin = origin->bridge = true;
  Hub& hub = core_hub_ ? *core_hub_ : net_threads_.front()->hub();
  hub.offer(ends[0], std::move(origin));
  return ends[1];
}

// ---------------------------------------------------------------- logins, and changed settings

void MqttServer::check_login(LoginToCheck&& check) {
  if (http_logins_ && check.second->remote() != nullptr)
    return http_logins_->check(std::move(check));
  password_workers_.check(std::move(check));
}

std::size_t MqttServer::password_checks_max() const {
  return password_workers_.threads() + 1;  // One more check waits for a free thread.
}

void MqttServer::set_limits() {
  const ListenerLimits limits(with_clients_max(config_));
  if (core_hub_) core_hub_->set_limits(limits);
  for (const auto& thread : net_threads_) thread->set_limits(limits);
  run_on_accept_thread([&] { acceptor_->set_limits(limits); });
  bridges_.set_packet_size_max(config_.limits.max_packet_size);
}

std::vector<std::string> MqttServer::set_certificates() {
  const Certificates& certificates = parts_.certificates;
  if (!certificates.any()) return {};
  run_on_accept_thread([&] {
    for (std::size_t i = 0; i < listeners_.size(); ++i)
      listeners_[i]->set_tls(certificates.contexts()[i]);
  });
  return certificates.warnings();
}

NetStats MqttServer::stats() const {
  NetStats stats;
  const auto has = [&stats](NetPart part) -> bool& {
    return stats.has[static_cast<std::size_t>(part)];
  };
  for (const ListenerConfig& one : config_.listeners) {
    has(NetPart::websocket) = has(NetPart::websocket) || one.websocket.has_value();
    has(NetPart::proxy) = has(NetPart::proxy) || !one.proxies.empty();
  }
  has(NetPart::tls) = parts_.certificates.any();
  for (const auto& thread : net_threads_)
    if (!thread->hub().loop().is_on_core()) ++stats.threads_in_use;
  stats.counts = acceptor_->events();
  if (parts_.certificates.any())
    stats.certificates = parts_.certificates.stats(parts_.clock.wall());
  return stats;
}

}  // namespace tandemq
