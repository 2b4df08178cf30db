#include "bridge/bridge_link.hpp"

#include "base/shell_word.hpp"
#include "bridge/bridge_caveats.hpp"
#include "bridge/bridge_files.hpp"
#include "mqtt/frame.hpp"
#include "topic/name.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include <asio/post.hpp>
#include <fmt/core.h>

namespace tandemq {
namespace {

constexpr Milliseconds kProvenAfter = 60s;  // A connection that lasted this long was healthy.

}  // namespace

std::string_view name(BridgeState state) {
  constexpr std::array<std::string_view, 6> kNames = {"waiting", "connecting", "connected",
                                                      "refused", "paused",     "stalled"};
  return kNames[static_cast<std::size_t>(state)];
}

template <class Then>
auto BridgeLink::guarded(Then then) {
  return [this, alive = std::weak_ptr(alive_), number = number_,
          then = std::move(then)](auto&&... arguments) mutable {
    if (!alive.expired() && number == number_)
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

void BridgeLink::start() {
  dial();
}

void BridgeLink::retry_now() {
  if (!there_ && status_.state != BridgeState::connecting) dial();
}

void BridgeLink::tick() {
  if (!protocol_) return;
  if (protocol_->end()) return finish();  // The other site does not take the rest.
  if (there_->stream().is_sending()) protocol_->note_traffic(callbacks_.now());
  protocol_->tick(callbacks_.now());
  report_dropped();
  advance();
  if (!protocol_ || !protocol_->serves()) return;
  status_.caveats = caveats_of(settings_, protocol_->limits());
  widen_window();
}

void BridgeLink::look_again() {
  for (BridgeAttempts& one : attempts_) one.forget_denials();
  retry_timer_.cancel();
  if (!protocol_) {
    close();
    return dial();
  }
  again_ = true;
  protocol_->fail("it reconnects");
  advance();
}

// The dialogue gets the result behind the calls that wait already: many clients may come at once.
void BridgeLink::want(const std::vector<std::string>& filters, bool ends_scan) {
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

// A dialogue keeps its window, so a wider one needs a new connection.
void BridgeLink::widen_window() {
  if (suspects_.window() == settings_.window || callbacks_.now() - status_.since < kProvenAfter)
    return;
  if (!protocol_->is_idle()) return;  // What is on its way would come twice.
  suspects_.widen_window();
  look_again();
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
  if (there_ && !protocol_ && status.why.empty() && callbacks_.now() - dialled_at_ >= kStall)
    status.why = kDialTimedOut;
  if (!protocol_) return status;
  status.counts += protocol_->counts();
  status.denied = protocol_->denied_there();
  status.subscriptions = protocol_->filters_there().size();
  if (!there_->is_reading()) return status;  // The responses may be waiting in our own socket.
  std::string_view stall = protocol_->stall(callbacks_.now());
  if (stall.empty() && there_->stream().is_silent()) stall = "the line has gone silent";
  if (stall.empty()) return status;
  status.why = stall;
  if (status.state == BridgeState::connected) status.state = BridgeState::stalled;
  return status;
}

void BridgeLink::enter(BridgeState state, std::string why) {
  if (state != status_.state) status_.since = callbacks_.now();
  status_.state = state;
  status_.why = std::move(why);
}

// ---------------------------------------------------------------- dialling

void BridgeLink::dial() {
  ++number_;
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
  if (status_.state != BridgeState::refused) enter(BridgeState::connecting, status_.why);
  const BridgeAddress& address = settings_.addresses[address_];
  auto files = read_bridge_files(settings_, address);
  // Another address may have files that can be read.
  if (!files) return fail(files.error().text, settings_.addresses.size() == 1);
  dialled_at_ = callbacks_.now();
  auto on_dialed = [this, session = std::move(session),
                    password = std::move(files->password)](const Result<void>& dialed) mutable {
    if (dialed) return begin(std::move(session), std::move(password));
    close();
    fail(dialed.error().text);
  };
  there_ = std::make_shared<MqttConnection>(io_);
  there_->dial(files->server, std::move(on_dialed));
}

// ---------------------------------------------------------------- the two connections

void BridgeLink::begin(BridgeSession session, std::optional<std::string> password) {
  if (!std::exchange(demand_restored_, true))
    for (const std::string& filter : filters_marked_there(settings_, session)) demand_.keep(filter);
  BridgeGreeting greeting = attempts_[address_].greeting(callbacks_.now());
  greeting.password = std::move(password);
  greeting.packet_size_max = callbacks_.packet_size_max;
  greeting.window = suspects_.window();
  greeting.suspects = &suspects_;
  greeting.bounds = callbacks_.bounds;
  protocol_ = std::make_unique<BridgeProtocol>(settings_, std::move(greeting), std::move(session),
                                               callbacks_.now());
  protocol_->set_demand(demand_.filters());
  served_ = demand_posted_ = false;
  start_there();
  start_here();
  advance();
}

void BridgeLink::start_there() {
  MqttConnection::Handlers handlers;
  handlers.received = [this] {
    const Instant now = callbacks_.now();
    protocol_->note_traffic(now);
    while (auto packet = there_->next_packet()) protocol_->from_there(std::move(*packet), now);
  };
  handlers.failed = [this](MqttConnection::Failure kind, const std::string& detail) {
    if (kind == MqttConnection::Failure::invalid_packet) return protocol_->fail("it " + detail);
    protocol_->closed_there("it closes the connection: " + detail);
  };
  handlers.progress = [this] { advance(); };
  handlers.tick = [this] { tick(); };
  there_->start(protocol_->dialect().version, callbacks_.packet_size_max, std::move(handlers));
}

void BridgeLink::start_here() {
  MqttConnection::Handlers handlers;
  handlers.received = [this] {
    while (auto packet = here_->next_packet()) protocol_->from_here(std::move(*packet));
  };
  handlers.failed = [this](MqttConnection::Failure kind, const std::string& detail) {
    if (kind == MqttConnection::Failure::invalid_packet) return protocol_->fail("it " + detail);
    protocol_->fail("this broker closes the connection");
  };
  handlers.progress = [this] { advance(); };
  here_ = std::make_shared<MqttConnection>(io_);
  here_->start(mqtt::Version::v5, mqtt::kPacketSizeMax, std::move(handlers));
}

// Sends the packets of the protocol, and reads as fast as this broker accepts them.
void BridgeLink::advance() {
  const std::size_t backlog_max = callbacks_.bounds.backlog;
  protocol_->set_congested(there_->backlog() >= backlog_max);
  const auto packets = protocol_->take_packets();
  there_->queue(packets.there);
  here_->queue(packets.here);
  if (!packets.here.empty() && !here_->is_open()) open_here();
  if (auto question = protocol_->take_question()) compare(std::move(*question));
  for (const std::string& warning : protocol_->take_warnings()) callbacks_.warn(prefix_ + warning);
  if (protocol_->serves() && !std::exchange(served_, true)) serves();
  // Reading cannot pause instead: if both brokers did that, each would wait for the other one.
  if (there_->queued_response_bytes() > backlog_max) {
    protocol_->fail("it sends packets and does not read the responses");
    return finish();
  }
  there_->flush();
  here_->flush();
  if (protocol_->end()) {
    if (there_->backlog() == 0) finish();
    return;
  }
  if (here_->backlog() < backlog_max) there_->read();
  protocol_->set_congested(there_->backlog() >= backlog_max);
  // Always: this broker reads from the bridge only as long as the bridge reads from it.
  here_->read();
}

// Not before there is something to say: this broker waits for CONNECT only for a while.
void BridgeLink::open_here() {
  const Result<int> socket = callbacks_.open_here();
  if (!socket) return protocol_->fail(socket.error().text);
  here_->adopt(*socket);
}

void BridgeLink::compare(BridgeComparison question) {
  const auto on_result = guarded([this](const std::set<std::string>& both) {
    protocol_->compared(both);
    advance();
  });
  callbacks_.compare(settings_, std::move(question),
                     [&io = io_, on_result](std::set<std::string> both) {
                       asio::post(io, std::bind_front(on_result, std::move(both)));
                     });
}

void BridgeLink::report_dropped() {
  for (BridgeProtocol::Dropped& dropped : protocol_->take_dropped())
    callbacks_.count_dropped(settings_, std::move(dropped));
}

void BridgeLink::serves() {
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

// Closes both connections, or cancels the dial. Calls that were guarded for this try are void.
void BridgeLink::close() {
  ++number_;
  if (there_) std::exchange(there_, nullptr)->close();
  if (here_) std::exchange(here_, nullptr)->close();
}

// Ends the try whose protocol has ended, and decides when the next one begins.
void BridgeLink::finish() {
  using Kind = BridgeProtocol::End::Kind;
  report_dropped();
  close();
  const std::unique_ptr<BridgeProtocol> protocol = std::move(protocol_);
  const BridgeProtocol::End& end = *protocol->end();
  status_.counts += protocol->counts();
  const bool goes_on = attempts_[address_].note_end(*protocol, callbacks_.now());
  if (stopped_) return std::exchange(stopped_, nullptr)();
  if (std::exchange(again_, false)) {
    suspects_.note_end({}, false, callbacks_.now());
    return dial();
  }
  if (goes_on && !served_) return dial();
  const bool lasted =
      status_.state == BridgeState::connected && callbacks_.now() - status_.since >= kProvenAfter;
  pauses_.note_end(end, lasted);
  const bool has_sent = served_ || end.unanswered > 0;
  if (has_sent &&
      (suspects_.note_end(goes_on ? BridgeProtocol::End() : end, lasted, callbacks_.now()) ||
       goes_on) &&
      pauses_.skip_pause(callbacks_.now())) {
    note_failure(end.why, false);
    return dial();
  }
  fail(end.why, end.kind == Kind::refused, find_address(end.elsewhere));
}

// The server that the other site names is used only if it is one of the addresses.
std::optional<std::size_t> BridgeLink::find_address(const std::string& server) const {
  for (std::size_t i = 0; i < settings_.addresses.size(); ++i) {
    const BridgeAddress& one = settings_.addresses[i];
    if (server == one.host || server == fmt::format("{}:{}", one.host, one.port)) return i;
  }
  return std::nullopt;
}

void BridgeLink::note_failure(const std::string& why, bool refused) {
  if (why != status_.why)
    callbacks_.warn(fmt::format("{}no connection to {}: {}", prefix_, status_.address, why));
  enter(refused ? BridgeState::refused : BridgeState::waiting, why);
  status_.last_error = why;
  status_.last_error_at = callbacks_.now();
}

void BridgeLink::fail(const std::string& why, bool refused, std::optional<std::size_t> next) {
  note_failure(why, refused);
  const bool others = !refused && !next && address_ + 1 < settings_.addresses.size();
  address_ = next.value_or(others ? address_ + 1 : 0);
  const Milliseconds pause = pauses_.next_pause(refused);
  if (others) return dial();
  // Not all bridges of a site that is back should come at the same moment.
  const auto spread = std::uniform_int_distribution<std::int64_t>(0, pause.count() / 4)(random_);
  retry_in(pause - Milliseconds(spread));
}

void BridgeLink::retry_in(Milliseconds pause) {
  retry_timer_.expires_after(pause);
  ++number_;
  retry_timer_.async_wait(guarded([this](const asio::error_code& error) {
    if (!error) dial();
  }));
}

}  // namespace tandemq
