#include "bridge/bridge_link.hpp"

#include "base/fmt.hpp"
#include "base/shell_word.hpp"
#include "bridge/bridge_caveats.hpp"
#include "bridge/bridge_files.hpp"
#include "mqtt/frame.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include <asio/post.hpp>

namespace tandemq {
namespace {

constexpr Milliseconds kStableAfter = 60s;  // A connection that lasted this long was healthy.

}  // namespace

std::string_view name(BridgeState state) {
  constexpr std::array<std::string_view, 6> kNames = {"waiting", "connecting", "connected",
                                                      "refused", "paused",     "stalled"};
  return kNames[static_cast<std::size_t>(state)];
}

template <class Then>
auto BridgeLink::guarded(Then then) {
  return [this, alive = std::weak_ptr(alive_), number = attempt_,
          then = std::move(then)](auto&&... arguments) mutable {
    if (!alive.expired() && number == attempt_)
      then(std::forward<decltype(arguments)>(arguments)...);
  };
}

BridgeLink::BridgeLink(asio::io_context& io, BridgeSettings settings,
                       const BridgeCallbacks& callbacks)
    : io_(io),
      settings_(std::move(settings)),
      callbacks_(callbacks),
      prefix_(fmt::format("bridge '{}': ", settings_.name)),
      retry_timer_(io),
      attempts_(settings_.addresses.size(), BridgeAttempts(settings_)),
      random_(std::random_device()()) {
  status_.name = settings_.name;
  status_.since = callbacks_.now();
}

BridgeLink::~BridgeLink() {
  close();
}

void BridgeLink::retry_now() {
  if (!remote_ && status_.state != BridgeState::connecting) dial();
}

void BridgeLink::tick() {
  if (!protocol_) return;
  if (protocol_->end()) return finish();  // The last packets could not be sent in time.
  if (remote_->stream().is_sending()) protocol_->record_traffic(callbacks_.now());
  protocol_->tick(callbacks_.now());
  report_dropped();
  advance();
  if (!protocol_ || !protocol_->is_serving()) return;
  status_.caveats = caveats_of(settings_, protocol_->limits());
  widen_window();
}

void BridgeLink::reconnect() {
  for (BridgeAttempts& one : attempts_) one.forget_denials();
  retry_timer_.cancel();
  if (!protocol_) {
    close();
    return dial();
  }
  reconnecting_ = true;
  protocol_->fail("it reconnects");
  advance();
}

// Posts the update behind the calls already queued, because many clients may subscribe at once.
void BridgeLink::add_demand(const std::vector<std::string>& filters, bool ends_scan) {
  bool changed = false;
  for (const std::string& filter : filters) changed |= demand_.want(filter);
  if (ends_scan) changed |= demand_.end_scan();
  if (!changed || !protocol_ || std::exchange(demand_posted_, true)) return;
  auto set_demand = guarded([this] {
    demand_posted_ = false;
    protocol_->set_demand(demand_.filters());
    advance();
  });
  asio::post(io_, std::move(set_demand));
}

// A BridgeProtocol's window is fixed, so widening it takes a new connection.
void BridgeLink::widen_window() {
  if (suspects_.window() == settings_.max_inflight ||
      callbacks_.now() - status_.since < kStableAfter)
    return;
  if (!protocol_->is_idle()) return;  // Messages in flight would be delivered twice.
  suspects_.widen_window();
  reconnect();
}

void BridgeLink::stop(std::function<void()> done) {
  retry_timer_.cancel();
  if (!protocol_) {
    close();
    return done();
  }
  stopped_ = std::move(done);
  protocol_->fail("it is stopped");
  advance();
}

BridgeStatus BridgeLink::status() const {
  BridgeStatus status = status_;
  if (remote_ && !protocol_ && status.reason.empty() &&
      callbacks_.now() - dialled_at_ >= kStallThreshold)
    status.reason = kDialTimedOut;
  if (!protocol_) return status;
  if (callbacks_.now() - status.since >= kStableAfter) status.short_connections = 0;
  status.counts += protocol_->counts();
  status.denied = protocol_->denied_filters();
  status.subscriptions = protocol_->remote_filters().size();
  if (!remote_->is_reading()) return status;  // The responses may be waiting in our own socket.
  std::string_view stall = protocol_->stall(callbacks_.now());
  if (stall.empty() && remote_->stream().is_silent()) stall = "the line has gone silent";
  if (stall.empty()) return status;
  status.reason = stall;
  if (status.state == BridgeState::connected) status.state = BridgeState::stalled;
  return status;
}

void BridgeLink::enter(BridgeState state, std::string reason) {
  if (state != status_.state) status_.since = callbacks_.now();
  status_.state = state;
  status_.reason = std::move(reason);
}

// ---------------------------------------------------------------- dialling

void BridgeLink::dial() {
  ++attempt_;
  status_.address = settings_.addresses[address_].text;
  callbacks_.find_session(settings_, [&io = io_, next = guarded([this](BridgeSession&& found) {
                                                   dial_with(std::move(found));
                                                 })](BridgeSession session) mutable {
    asio::post(io, [next = std::move(next), found = std::move(session)]() mutable {
      next(std::move(found));
    });
  });
}

void BridgeLink::dial_with(BridgeSession session) {
  if (session.filters.contains(client_of(settings_) + std::string(kPausedMark)))
    return enter(BridgeState::paused,
                 "it is paused; to connect it, run: tandemqctl bridge resume " +
                     shell_argument(settings_.name));
  if (status_.state != BridgeState::refused) enter(BridgeState::connecting, status_.reason);
  const BridgeAddress& address = settings_.addresses[address_];
  auto files = read_bridge_files(settings_, address);
  // This is not a refusal if another address may have readable files.
  if (!files) return fail(files.error().text, settings_.addresses.size() == 1);
  dialled_at_ = callbacks_.now();
  auto on_dialed = [this, session = std::move(session),
                    password = std::move(files->password)](const Result<void>& dialed) mutable {
    if (dialed) return begin(std::move(session), std::move(password));
    close();
    fail(dialed.error().text);
  };
  remote_ = std::make_shared<MqttConnection>(io_);
  remote_->dial(files->server, std::move(on_dialed));
}

// ---------------------------------------------------------------- the two connections

void BridgeLink::begin(BridgeSession session, std::optional<std::string> password) {
  if (!std::exchange(demand_restored_, true))
    for (const std::string& filter : marked_remote_filters(settings_, session))
      demand_.keep(filter);
  BridgeConnectOptions options = attempts_[address_].next_options(callbacks_.now());
  options.password = std::move(password);
  options.packet_size_max = callbacks_.packet_size_max;
  options.window = suspects_.window();
  options.suspects = &suspects_;
  options.bounds = callbacks_.bounds;
  protocol_ = std::make_unique<BridgeProtocol>(settings_, std::move(options), std::move(session),
                                               callbacks_.now());
  protocol_->set_demand(demand_.filters());
  served_ = demand_posted_ = false;
  start_remote();
  start_local();
  advance();
}

void BridgeLink::start_remote() {
  MqttConnection::Handlers handlers;
  handlers.received = [this] {
    const Instant now = callbacks_.now();
    protocol_->record_traffic(now);
    while (auto packet = remote_->next_packet())
      protocol_->on_remote_packet(std::move(*packet), now);
  };
  handlers.failed = [this](MqttConnection::Failure kind, const std::string& detail) {
    if (kind == MqttConnection::Failure::invalid_packet) return protocol_->fail("it " + detail);
    protocol_->on_remote_closed("it closes the connection: " + detail);
  };
  handlers.progress = [this] { advance(); };
  handlers.tick = [this] { tick(); };
  remote_->start(protocol_->dialect().version, callbacks_.packet_size_max, std::move(handlers));
}

void BridgeLink::start_local() {
  MqttConnection::Handlers handlers;
  handlers.received = [this] {
    while (auto packet = local_->next_packet()) protocol_->on_local_packet(std::move(*packet));
  };
  handlers.failed = [this](MqttConnection::Failure kind, const std::string& detail) {
    if (kind == MqttConnection::Failure::invalid_packet) return protocol_->fail("it " + detail);
    protocol_->fail("this broker closes the connection");
  };
  handlers.progress = [this] { advance(); };
  local_ = std::make_shared<MqttConnection>(io_);
  local_->start(mqtt::Version::v5, mqtt::kPacketSizeMax, std::move(handlers));
}

// Sends the protocol's packets, and reads from the remote broker as fast as the local one accepts.
void BridgeLink::advance() {
  const std::size_t backlog_max = callbacks_.bounds.backlog;
  protocol_->set_congested(remote_->backlog() >= backlog_max);
  if (protocol_->take_first_acceptance()) callbacks_.mark_joined(settings_);
  const auto packets = protocol_->take_packets();
  remote_->queue(packets.remote);
  local_->queue(packets.local);
  if (!packets.local.empty() && !local_->is_open()) open_local();
  if (auto request = protocol_->take_comparison_request()) compare(std::move(*request));
  for (const std::string& warning : protocol_->take_warnings()) callbacks_.warn(prefix_ + warning);
  if (protocol_->is_serving() && !std::exchange(served_, true)) on_serving();
  // Pausing reads is no alternative: if both brokers did so, they would deadlock.
  if (remote_->queued_response_bytes() > backlog_max) {
    protocol_->fail("it sends packets and does not read the responses");
    return finish();
  }
  remote_->flush();
  local_->flush();
  if (protocol_->end()) {
    if (remote_->backlog() == 0) finish();
    return;
  }
  if (local_->backlog() < backlog_max) remote_->read();
  protocol_->set_congested(remote_->backlog() >= backlog_max);
  // Always read, because the local broker stops reading from a client that does not read.
  local_->read();
}

// Called only when there is a packet to send, because the local broker times out without CONNECT.
void BridgeLink::open_local() {
  const Result<int> socket = callbacks_.open_local();
  if (!socket) return protocol_->fail(socket.error().text);
  local_->adopt(*socket);
}

void BridgeLink::compare(BridgeComparison request) {
  const auto on_result = guarded([this](const std::set<std::string>& both) {
    protocol_->on_comparison_result(both);
    advance();
  });
  callbacks_.compare(settings_, std::move(request),
                     [&io = io_, on_result](std::set<std::string> both) {
                       asio::post(io, std::bind_front(on_result, std::move(both)));
                     });
}

void BridgeLink::report_dropped() {
  for (BridgeProtocol::Dropped& dropped : protocol_->take_dropped())
    callbacks_.count_dropped(settings_, std::move(dropped));
}

void BridgeLink::on_serving() {
  ++status_.connects;
  if (protocol_->has_lost_session()) {
    ++status_.sessions_lost;
    status_.session_lost_at = callbacks_.now();
  }
  status_.protocol = protocol_name(protocol_->dialect().version);
  status_.caveats = caveats_of(settings_, protocol_->limits());
  enter(BridgeState::connected, "");
  callbacks_.inform(
      fmt::format("{}connected to {} with {}", prefix_, status_.address, status_.protocol));
}

// ---------------------------------------------------------------- the end of a connection

// Closes both connections or cancels the dial, and invalidates this attempt's guarded callbacks.
void BridgeLink::close() {
  ++attempt_;
  if (remote_) std::exchange(remote_, nullptr)->close();
  if (local_) std::exchange(local_, nullptr)->close();
}

// Cleans up after the protocol has ended, and schedules the next attempt.
void BridgeLink::finish() {
  using Kind = BridgeProtocol::End::Kind;
  report_dropped();
  close();
  const std::unique_ptr<BridgeProtocol> protocol = std::move(protocol_);
  const BridgeProtocol::End& end = *protocol->end();
  status_.counts += protocol->counts();
  const bool redial_now = attempts_[address_].record_end(*protocol, callbacks_.now());
  if (stopped_) return std::exchange(stopped_, nullptr)();
  if (std::exchange(reconnecting_, false)) {
    suspects_.record_end({}, false, callbacks_.now());
    return dial();
  }
  if (redial_now && !served_) return dial();
  const bool was_stable =
      status_.state == BridgeState::connected && callbacks_.now() - status_.since >= kStableAfter;
  if (was_stable) status_.short_connections = 0;
  backoff_.record_end(end, was_stable);
  const bool has_sent = served_ || end.unacknowledged > 0;
  if (has_sent &&
      (suspects_.record_end(redial_now ? BridgeProtocol::End() : end, was_stable,
                            callbacks_.now()) ||
       redial_now) &&
      backoff_.skip_delay(callbacks_.now())) {
    record_failure(end.error, false);
    return dial();
  }
  if (served_ && !was_stable) ++status_.short_connections;
  fail(end.error, end.kind == Kind::refused, find_address(end.server_reference));
}

// Returns the index of the address that matches a Server Reference. Other servers are never used.
std::optional<std::size_t> BridgeLink::find_address(const std::string& server) const {
  for (std::size_t i = 0; i < settings_.addresses.size(); ++i) {
    const BridgeAddress& one = settings_.addresses[i];
    if (server == one.host || server == fmt::format("{}:{}", one.host, one.port)) return i;
  }
  return std::nullopt;
}

void BridgeLink::record_failure(const std::string& error, bool refused) {
  if (error != status_.reason)
    callbacks_.warn(fmt::format("{}no connection to {}: {}", prefix_, status_.address, error));
  enter(refused ? BridgeState::refused : BridgeState::waiting, error);
  status_.last_error = error;
  status_.last_error_at = callbacks_.now();
}

void BridgeLink::fail(const std::string& error, bool refused, std::optional<std::size_t> next) {
  record_failure(error, refused);
  const bool others = !refused && !next && address_ + 1 < settings_.addresses.size();
  address_ = next.value_or(others ? address_ + 1 : 0);
  const Milliseconds delay = backoff_.next_delay(refused);
  if (others) return dial();
  // Add jitter, so that the bridges to a recovered site do not all reconnect at once.
  const auto spread = std::uniform_int_distribution<std::int64_t>(0, delay.count() / 4)(random_);
  retry_timer_.expires_after(delay - Milliseconds(spread));
  ++attempt_;
  retry_timer_.async_wait(guarded([this](const asio::error_code& cancelled) {
    if (!cancelled) dial();
  }));
}

}  // namespace tandemq
