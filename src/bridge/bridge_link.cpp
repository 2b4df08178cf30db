#include "bridge/bridge_link.hpp"

#include "base/shell_word.hpp"
#include "bridge/bridge_caveats.hpp"
#include "bridge/bridge_files.hpp"
#include "bridge/bridge_input.hpp"
#include "mqtt/encode.hpp"
#include "topic/name.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <utility>

#include <asio/buffer.hpp>
#include <asio/local/stream_protocol.hpp>
#include <asio/post.hpp>
#include <asio/write.hpp>

namespace tandemq {
namespace {

constexpr std::size_t kReadBytes = 65'536;
constexpr std::int64_t kDialMax_ms = 10'000;  // An address.
constexpr std::int64_t kProven_ms = 60'000;   // A connection that lasted this long was healthy.

}  // namespace

std::string_view name(BridgeState state) {
  constexpr std::array<std::string_view, 6> kNames = {"waiting", "connecting", "connected",
                                                      "refused", "paused",     "stalled"};
  return kNames[static_cast<std::size_t>(state)];
}

// What is still under way keeps it.
struct BridgeLink::Wire : std::enable_shared_from_this<Wire> {
  // The side of this broker, with the form of a ClientStream.
  struct HereStream {
    explicit HereStream(asio::io_context& io) : socket(io) {}
    template <class Use>
    void with(Use use) {
      use(socket);
    }
    void close() {
      asio::error_code ignored;  // Closing is all that can be done.
      socket.close(ignored);
    }

    asio::local::stream_protocol::socket socket;
  };

  template <class Stream>
  struct Side {
    Side(std::shared_ptr<Stream> to, mqtt::Version spoken, std::uint32_t packet_size_max)
        : stream(std::move(to)), version(spoken), input(spoken, packet_size_max) {}

    [[nodiscard]] std::size_t backlog() const { return sending.size() + unsent.size(); }
    void put(const std::vector<mqtt::Packet>& packets) {
      for (const mqtt::Packet& packet : packets) {
        const std::size_t before = unsent.size();
        mqtt::encode(packet, version, unsent);
        if (!std::holds_alternative<mqtt::Publish>(packet) &&
            !std::holds_alternative<mqtt::Unsubscribe>(packet))
          response_bytes += unsent.size() - before;
      }
    }

    std::shared_ptr<Stream> stream;
    mqtt::Version version;
    BridgeInput input;
    std::string sending;             // Under way.
    std::string unsent;              // The bytes of the next write.
    std::size_t response_bytes = 0;  // The responses to the remote side in `unsent`.
    bool reading = false;
    std::array<char, kReadBytes> buffer{};
  };

  Wire(BridgeLink& owner, const std::shared_ptr<ClientStream>& stream_there,
       BridgeGreeting greeting, BridgeSession session)
      : link(&owner),
        backlog_max(greeting.bounds.backlog),
        there(stream_there, greeting.dialect.version, greeting.packet_size_max),
        here(nullptr, mqtt::Version::v5, mqtt::kPacketSizeMax),
        protocol(owner.settings_, std::move(greeting), std::move(session), owner.callbacks_.now()),
        timer(owner.io_) {}

  void run() {
    tick();
    go_on();
  }

  void close() {
    link = nullptr;
    timer.cancel();
    there.stream->close();
    if (here.stream) here.stream->close();
  }

  // Sends what there is to send, and reads as far as the other side takes it.
  void go_on() {
    if (link == nullptr) return;
    protocol.set_congested(there.backlog() >= backlog_max);
    const auto packets = protocol.take_packets();
    there.put(packets.there);
    here.put(packets.here);
    if (!packets.here.empty() && !here.stream) open_here();
    if (auto question = protocol.take_question()) compare(std::move(*question));
    for (const std::string& warning : protocol.take_warnings())
      link->callbacks_.warn(link->prefix_ + warning);
    if (protocol.serves() && !std::exchange(served, true)) link->serves();
    // Reading cannot pause instead: if both brokers did that, each would wait for the other one.
    if (there.response_bytes > backlog_max) {
      protocol.fail("it sends packets and does not read the responses");
      return finish();
    }
    send(there);
    if (here.stream) send(here);
    if (protocol.end()) {
      if (there.backlog() == 0) finish();
      return;
    }
    if (here.backlog() < backlog_max) read(there);
    // Always: this broker reads from the bridge only as long as the bridge reads from it.
    protocol.set_congested(there.backlog() >= backlog_max);
    if (here.stream) read(here);
  }

  void report_dropped() {
    for (BridgeProtocol::Dropped& dropped : protocol.take_dropped())
      link->callbacks_.count_dropped(link->settings_, std::move(dropped));
  }

  void compare(BridgeComparison question) {
    link->callbacks_.compare(
        link->settings_, std::move(question),
        [self = shared_from_this(), &io = link->io_](std::set<std::string> both) {
          asio::post(io, [self, known = std::move(both)] {
            if (self->link == nullptr) return;
            self->protocol.compared(known);
            self->go_on();
          });
        });
  }

  // Not before there is something to say: this broker waits for CONNECT only for a while.
  void open_here() {
    const Result<int> socket = link->callbacks_.open_here();
    if (!socket) return protocol.fail(socket.error().text);
    here.stream = std::make_shared<HereStream>(link->io_);
    here.stream->socket.assign(asio::local::stream_protocol(), *socket);
  }

  // The link may not be there any more when it returns.
  void finish() {
    BridgeLink* const owner = link;
    const BridgeProtocol::End end = *protocol.end();
    report_dropped();
    close();
    owner->ended(end);
  }

  template <class Stream>
  void send(Side<Stream>& side) {
    if (!side.sending.empty() || side.unsent.empty()) return;
    side.sending.swap(side.unsent);
    side.response_bytes = 0;
    side.stream->with([&](auto& stream) {
      asio::async_write(
          stream, asio::buffer(side.sending),
          [self = shared_from_this(), &side](const asio::error_code& error, std::size_t) {
            side.sending.clear();
            if (error) side.unsent.clear();
            if (error) self->lost(side, error);
            self->go_on();
          });
    });
  }

  template <class Stream>
  void read(Side<Stream>& side) {
    if (std::exchange(side.reading, true)) return;
    side.stream->with([&](auto& stream) {
      stream.async_read_some(
          asio::buffer(side.buffer),
          [self = shared_from_this(), &side](const asio::error_code& error, std::size_t size) {
            side.reading = false;
            if (self->link == nullptr) return;
            side.input.append({side.buffer.data(), size});
            self->take(side);
            if (error) self->lost(side, error);
            self->go_on();
          });
    });
  }

  template <class Stream>
  void take(Side<Stream>& side) {
    const Instant now = link->callbacks_.now();
    if (&side.input == &there.input) protocol.note_traffic(now);
    while (!protocol.end()) {
      auto packet = side.input.next();
      if (!packet) return protocol.fail(packet.error().text);
      if (!*packet) return;
      if (&side.input == &there.input) {
        protocol.from_there(std::move(**packet), now);
      } else {
        protocol.from_here(std::move(**packet));
      }
    }
  }

  template <class Stream>
  void lost(const Side<Stream>& side, const asio::error_code& error) {
    if (&side.input == &there.input)
      return protocol.closed_there("it closes the connection: " + error.message());
    protocol.fail("this broker closes the connection");
  }

  void tick() {
    timer.expires_after(std::chrono::seconds(1));
    timer.async_wait([self = shared_from_this()](const asio::error_code& error) {
      if (error || self->link == nullptr) return;
      self->tick();
      self->link->tick();
    });
  }

  BridgeLink* link;  // Null: closed.
  const std::size_t backlog_max;
  Side<ClientStream> there;
  Side<HereStream> here;
  BridgeProtocol protocol;
  asio::steady_timer timer;
  bool served = false;
  bool demand_posted = false;
};

BridgeLink::BridgeLink(asio::io_context& io, BridgeSettings settings,
                       const BridgeCallbacks& callbacks)
    : io_(io),
      settings_(std::move(settings)),
      callbacks_(callbacks),
      prefix_("bridge '" + settings_.name + "': "),
      timer_(io),
      attempts_(settings_.addresses.size(), BridgeAttempts(settings_)),
      random_(std::random_device()()) {
  status_.name = settings_.name;
  status_.since = callbacks_.now();
}

BridgeLink::~BridgeLink() {
  if (dialer_) dialer_->cancel();
  if (wire_) wire_->close();
}

void BridgeLink::start() {
  dial();
}

void BridgeLink::retry_now() {
  if (!dialer_ && !wire_ && status_.state != BridgeState::connecting) dial();
}

void BridgeLink::tick() {
  const std::shared_ptr<Wire> wire = wire_;
  if (!wire) return;
  if (wire->protocol.end()) return wire->finish();  // The other site does not take the rest.
  if (wire->there.stream->is_sending()) wire->protocol.note_traffic(callbacks_.now());
  wire->protocol.tick(callbacks_.now());
  wire->report_dropped();
  wire->go_on();
  if (wire->link == nullptr || !wire->protocol.serves()) return;
  status_.caveats = caveats_of(settings_, wire->protocol.limits());
  widen_window();
}

void BridgeLink::look_again() {
  for (BridgeAttempts& one : attempts_) one.forget_denials();
  timer_.cancel();
  if (dialer_) std::exchange(dialer_, nullptr)->cancel();
  if (!wire_) return dial();
  again_ = true;
  wire_->protocol.fail("it reconnects");
  wire_->go_on();
}

// The dialogue gets the result behind the calls that wait already: many clients may come at once.
void BridgeLink::want(const std::vector<std::string>& filters, bool ends_scan) {
  bool changed = false;
  for (const std::string& filter : filters) changed |= demand_.want(filter);
  if (ends_scan) changed |= demand_.end_scan();
  if (!changed || !wire_ || std::exchange(wire_->demand_posted, true)) return;
  asio::post(io_, [wire = wire_] {
    wire->demand_posted = false;
    if (wire->link == nullptr) return;
    wire->protocol.set_demand(wire->link->demand_.filters());
    wire->go_on();
  });
}

// A dialogue keeps its window, so a wider one needs a new connection.
void BridgeLink::widen_window() {
  if (suspects_.window() == settings_.window ||
      ms_between(status_.since, callbacks_.now()) < kProven_ms)
    return;
  if (!wire_->protocol.is_idle()) return;  // What is on its way would come twice.
  suspects_.widen_window();
  look_again();
}

void BridgeLink::stop(std::function<void()> done) {
  ++number_;
  timer_.cancel();
  if (dialer_) std::exchange(dialer_, nullptr)->cancel();
  if (!wire_) return done();
  stopped_ = std::move(done);
  wire_->protocol.fail("it is stopped");
  wire_->go_on();
}

BridgeStatus BridgeLink::status() const {
  BridgeStatus status = status_;
  if (dialer_ && status.why.empty() && ms_between(dialled_at_, callbacks_.now()) >= kStall_ms)
    status.why = "it does not answer in time";
  if (!wire_) return status;
  status.counts += wire_->protocol.counts();
  status.denied = wire_->protocol.denied_there();
  status.subscriptions = wire_->protocol.filters_there().size();
  if (!wire_->there.reading) return status;  // The responses may be waiting in our own socket.
  std::string_view stall = wire_->protocol.stall(callbacks_.now());
  if (stall.empty() && wire_->there.stream->is_silent()) stall = "the line has gone silent";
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

template <class Then>
auto BridgeLink::guarded(Then then) {
  return [this, alive = std::weak_ptr(alive_), number = number_,
          then = std::move(then)](auto&&... arguments) mutable {
    if (!alive.expired() && number == number_)
      then(std::forward<decltype(arguments)>(arguments)...);
  };
}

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
  dialer_ = Dialer::dial(io_, files->server,
                         [this, session = std::move(session),
                          secret = std::move(files->password)](auto dialled) mutable {
                           dialer_ = nullptr;
                           timer_.cancel();
                           if (!dialled) return fail(dialled.error().text);
                           begin(*dialled, std::move(session), std::move(secret));
                         });
  timer_.expires_after(std::chrono::milliseconds(kDialMax_ms));
  timer_.async_wait(guarded([this](const asio::error_code& error) {
    if (error || !dialer_) return;
    std::exchange(dialer_, nullptr)->cancel();
    fail("it does not answer in time");
  }));
}

void BridgeLink::begin(const std::shared_ptr<ClientStream>& there, BridgeSession session,
                       std::optional<std::string> password) {
  if (!std::exchange(demand_restored_, true))
    for (const std::string& filter : filters_marked_there(settings_, session)) demand_.keep(filter);
  BridgeGreeting greeting = attempts_[address_].greeting(callbacks_.now());
  greeting.password = std::move(password);
  greeting.packet_size_max = callbacks_.packet_size_max;
  greeting.window = suspects_.window();
  greeting.suspects = &suspects_;
  greeting.bounds = callbacks_.bounds;
  wire_ = std::make_shared<Wire>(*this, there, std::move(greeting), std::move(session));
  wire_->protocol.set_demand(demand_.filters());
  wire_->run();
}

void BridgeLink::serves() {
  ++status_.connects;
  if (wire_->protocol.has_lost_session()) {
    ++status_.sessions_lost;
    status_.session_lost_at = callbacks_.now();
  }
  status_.protocol = protocol_name(wire_->protocol.dialect().version);
  status_.caveats = caveats_of(settings_, wire_->protocol.limits());
  enter(BridgeState::connected, "");
  callbacks_.inform(prefix_ + "connected to " + status_.address + " with " +
                    std::string(status_.protocol));
}

// ---------------------------------------------------------------- the end of a connection

void BridgeLink::ended(const BridgeProtocol::End& end) {
  using Kind = BridgeProtocol::End::Kind;
  const auto wire = std::exchange(wire_, nullptr);
  status_.counts += wire->protocol.counts();
  const bool goes_on = attempts_[address_].note_end(wire->protocol, callbacks_.now());
  if (stopped_) return std::exchange(stopped_, nullptr)();
  if (std::exchange(again_, false)) {
    suspects_.note_end({}, false, callbacks_.now());
    return dial();
  }
  if (goes_on && !wire->served) return dial();
  const bool lasted = status_.state == BridgeState::connected &&
                      ms_between(status_.since, callbacks_.now()) >= kProven_ms;
  pauses_.note_end(end, lasted);
  const bool has_sent = wire->served || end.unanswered > 0;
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
    if (server == one.host || server == one.host + ":" + std::to_string(one.port)) return i;
  }
  return std::nullopt;
}

void BridgeLink::note_failure(const std::string& why, bool refused) {
  if (why != status_.why)
    callbacks_.warn(prefix_ + "no connection to " + status_.address + ": " + why);
  enter(refused ? BridgeState::refused : BridgeState::waiting, why);
  status_.last_error = why;
  status_.last_error_at = callbacks_.now();
}

void BridgeLink::fail(const std::string& why, bool refused, std::optional<std::size_t> next) {
  note_failure(why, refused);
  const bool others = !refused && !next && address_ + 1 < settings_.addresses.size();
  address_ = next.value_or(others ? address_ + 1 : 0);
  const std::int64_t pause_ms = pauses_.next_ms(refused);
  if (others) return dial();
  // Not all bridges of a site that is back should come at the same moment.
  const auto spread = std::uniform_int_distribution<std::int64_t>(0, pause_ms / 4)(random_);
  retry_in(pause_ms - spread);
}

void BridgeLink::retry_in(std::int64_t ms) {
  timer_.expires_after(std::chrono::milliseconds(ms));
  ++number_;
  timer_.async_wait(guarded([this](const asio::error_code& error) {
    if (!error) dial();
  }));
}

}  // namespace tandemq
