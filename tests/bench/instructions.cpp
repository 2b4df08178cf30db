// tandemq_instructions LOAD: passes a fixed load through a pair, for instructions.py to count the
// instructions with callgrind. Prints the compiler and the number of counted messages.
//
// Every run executes the same instructions: both nodes and all clients share one thread, the clocks
// stand still, Unix sockets deliver at once, and the table secret keeps its initial value.
#include "access/access.hpp"
#include "access/acl.hpp"
#include "config/config.hpp"
#include "replication/channel.hpp"
#include "replication/feed.hpp"
#include "server/core/primary.hpp"
#include "server/core/standby.hpp"
#include "server/net/hub.hpp"
#include "tests/bench/packets.hpp"

#include <array>
#include <cstdio>
#include <cstdlib>
#include <ctime>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <sys/socket.h>
#include <sys/timerfd.h>
#include <unistd.h>
#include <valgrind/callgrind.h>

// These replace the C library's functions, so that no time slice ends and no timer of Asio expires.
extern "C" int clock_gettime(clockid_t, timespec* time) noexcept {
  *time = {1, 0};
  return 0;
}
extern "C" int timerfd_settime(int, int, const itimerspec*, itimerspec*) noexcept {
  return 0;
}

namespace tandemq {
namespace {

// Each device is a publisher with a subscriber of its own.
struct Load {
  std::string_view name;
  std::uint32_t version = 4;
  std::uint32_t qos = 0;
  std::uint32_t senders = 0;          // The devices that publish in one round.
  std::uint32_t batch = 0;            // The messages in one socket write.
  std::uint32_t rounds = 0;           // The counted rounds. As many warm the nodes up before.
  std::uint32_t retained_topics = 0;  // The topics of each device; 0: one that is not retained.
  bool has_rules = false;
};

constexpr std::uint32_t kDevices = 50;
constexpr std::array kLoads{
    Load{"qos0", 4, 0, kDevices, 20, 20},
    Load{"qos1", 4, 1, kDevices, 10, 20},
    Load{"lone", 5, 2, 1, 1, 1'000, 100, true},
};
constexpr std::uint32_t kPayloadBytes = 200;
constexpr Milliseconds kTurnTime = 5ms;  // Longer than the commit window.
constexpr int kTurnsMax = 1'000;         // The limit of one wait.
constexpr Term kTerm{1};

void require(bool condition, const char* failure) {
  if (condition) return;
  std::fprintf(stderr, "tandemq_instructions: %s\n", failure);
  std::exit(1);
}

Config written_pair() {
  Config config;
  config.replication.peer = "b:1";  // A Feed without a peer keeps no records in memory.
  config.replication.mode = ReplicationMode::written;
  return config;
}

std::shared_ptr<const Access> access_for(const Load& load) {
  Policy policy;
  policy.anonymous = load.has_rules ? Anonymous::nowhere : Anonymous::everywhere;
  if (load.has_rules) {
    policy.acl = std::make_shared<const Acl>(
        Acl::parse("pattern readwrite plant/%u/#\npattern deny plant/%u/secret\n").value());
  }
  return std::make_shared<const Access>(std::move(policy));
}

Channel channel_of(Channel::Side side, const std::string& node) {
  Channel channel(side, {"pair", node, "secret", std::string(kNonceBytes, node[0])});
  channel.bind("tls");  // As on an encrypted link, the frames have no tags.
  return channel;
}

// Two nodes whose disks complete each write at once. This class stands in for Runner, LogSender and
// LogReceiver, which need threads.
class Pair {
 public:
  explicit Pair(const Load& load)
      : primary_(state_, config_, access_for(load), kTerm, {}, 0),
        feed_(state_, config_.replication, kTerm, {}, false, 1),
        standby_(copy_, config_, {}, 0, {}, [] { return false; }),
        hub_(io_, 0, ListenerLimits(config_),
             {.put_events = [this](std::vector<Event>& events) { run(events); }, .core = &io_}) {
    primary_.broker().context().ongoing.slice_is_over = [] { return false; };
    feed_.set_recent_bytes(primary_.buffers().recent_log_bytes);
    primary_.start(now_);
    finish_batch(true);
    require(standby_end_.is_open(), "the nodes have not authenticated each other");
    feed_.connected(standby_.connected({}, now_), 1, now_);
  }

  // Returns the client's end of a new connection. A `user` is logged in as by a certificate.
  int connect(const std::string& user) {
    std::array<int, 2> ends{};
    require(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends.data()) == 0, "no socket");
    auto origin = std::make_unique<Origin>();
    if (!user.empty()) origin->transport = certified_user(user);
    hub_.offer(ends[0], std::move(origin));
    return ends[1];
  }

  // Advances the time, and does all work that is then possible. Only this function is counted.
  void turn() {
    CALLGRIND_TOGGLE_COLLECT;
    now_ += kTurnTime;
    if (standby_.next_due() <= now_) standby_.tick(now_);
    if (primary_.next_due() <= now_ || feed_.next_due() <= now_) finish_batch(false);
    io_.poll();
    CALLGRIND_TOGGLE_COLLECT;
  }

  [[nodiscard]] bool is_in_sync() const { return feed_.quorum().in_sync() && standby_.in_sync(); }
  void require_equal_states() {
    finish_batch(true);
    require(standby_.apply_deferred(), "a record does not fit the standby's State");
    require(is_in_sync() && state_.digest() == copy_.digest(), "the standby differs");
  }

 private:
  void run(std::vector<Event>& events) {
    for (Event& event : events) primary_.step(std::move(event), now_);
    finish_batch(false);
    hub_.events_processed(events.size());
  }

  void finish_batch(bool at_once) {
    if (primary_.next_due() <= now_) primary_.tick(now_);
    primary_.set_syncing(feed_.quorum().syncs_commits());
    const auto record = primary_.seal(now_, at_once);
    feed_.await(primary_.awaited());
    if (record) {
      feed_.append(*record, now_);
      feed_.local(record->position.lsn, record->position.lsn);
    }
    if (feed_.next_due() <= now_) feed_.tick(now_);
    replicate();
    primary_.committed(feed_.quorum().levels());
    if (primary_.take_tables()) primary_.tables_written();
    for (Outputs& outputs : primary_.take_outputs()) hub_.execute(std::move(outputs));
  }

  // Passes bytes in both directions, until the primary has nothing more to send.
  void replicate() {
    for (;;) {
      if (feed_.quorum().wanted_change() == QuorumChange::pair) feed_.confirm_change(now_);
      for (const Frame& frame : feed_.take_frames()) primary_end_.send(frame);
      if (primary_end_.output_size() == 0) return;
      carry(primary_end_, standby_end_,
            [this](Frame&& frame) { standby_.on_frame(std::move(frame), now_); });
      const Lsn end = standby_.end().lsn;
      if (!standby_.take_records().empty()) standby_.on_log_progress(end, end);
      if (standby_.take_tables()) standby_.tables_written();
      for (const Frame& frame : standby_.take_frames()) standby_end_.send(frame);
      carry(standby_end_, primary_end_,
            [this](Frame&& frame) { feed_.receive(std::move(frame), now_); });
    }
  }

  void carry(Channel& from, Channel& to, const std::function<void(Frame&&)>& visit) {
    wire_.clear();
    from.take_output(wire_);
    require(to.receive(wire_, visit).has_value(), "the link between the nodes has failed");
  }

  const Config config_ = written_pair();
  Instant now_{1'800'000'000'000};
  State state_;
  State copy_;  // The standby's State.
  Primary primary_;
  Feed feed_;
  Standby standby_;
  Channel primary_end_ = channel_of(Channel::Side::acceptor, "a");
  Channel standby_end_ = channel_of(Channel::Side::dialler, "b");
  std::string wire_;
  asio::io_context io_{1};
  Hub hub_;
};

// A publisher or a subscriber of one device. It responds to each packet as MQTT requires.
struct Client {
  Client(Pair& pair, const Load& load, std::uint32_t number, const std::string& role)
      : version(load.version), device(number) {
    const std::string name = "device-" + std::to_string(device);
    socket = pair.connect(load.has_rules ? name : "");
    topic = "plant/" + name;
    append_connect(output, name + "-" + role, version, load.qos > 0, "", "");
  }

  void send() {
    if (output.empty()) return;
    require(::write(socket, output.data(), output.size()) == std::ssize(output), "a write failed");
    output.clear();
  }

  void receive() {
    std::array<char, 16'384> buffer;
    const ssize_t size = ::read(socket, buffer.data(), buffer.size());
    if (size < 0) return;
    ByteView input(buffer.data(), static_cast<std::size_t>(size));
    while (const auto frame = cut_frame(input)) respond(*frame);
    require(size > 0 && input.empty(), "a connection was closed, or a packet is incomplete");
  }

  void respond(const FrameView& frame) {
    using enum PacketType;
    if (frame.type == kConnack || frame.type == kSuback) {
      ++acknowledged;
    } else if (frame.type == kPublish) {
      const StampedPublish delivery = decode_delivery(frame, version).value();
      require(delivery.stamp.publisher == device && delivery.stamp.sequence == delivered++,
              "a message was lost, repeated or misrouted");
      if (const int qos = frame.flags >> 1 & 3; qos > 0)
        append_acknowledgement(output, qos == 1 ? kPuback : kPubrec, delivery.packet_id);
    } else {
      const Acknowledgement ack = decode_acknowledgement(frame).value();
      require(ack.reason == 0, "a message was refused");
      if (frame.type == kPubrec) append_acknowledgement(output, kPubrel, ack.packet_id);
      if (frame.type == kPubrel) append_acknowledgement(output, kPubcomp, ack.packet_id);
      if (frame.type == kPuback || frame.type == kPubcomp) ++acknowledged;
    }
  }

  std::uint32_t version;
  std::uint32_t device;
  int socket = -1;
  std::string topic;
  std::string output;
  std::uint32_t requested = 0;  // The packets that need a final acknowledgement, from CONNECT on.
  std::uint32_t acknowledged = 0;
  std::uint32_t delivered = 0;
};

struct Device {
  Device(Pair& pair, const Load& load, std::uint32_t number)
      : publisher(pair, load, number, "publisher"),
        subscriber(pair, load, number, "subscriber"),
        message(publisher.topic + "/value", load.version, load.qos, kPayloadBytes,
                load.retained_topics) {
    append_subscribe(subscriber.output, subscriber.topic + "/#", load.version, load.qos);
    publisher.requested = 1;
    subscriber.requested = 2;
  }

  Client publisher;
  Client subscriber;
  PublishTemplate message;
  std::uint32_t sent = 0;
};

// Takes turns until every packet of these devices is acknowledged and every message is delivered.
void settle(Pair& pair, std::span<Device> devices) {
  for (int turn = 0; turn < kTurnsMax; ++turn) {
    for (Device& device : devices)
      for (Client* client : {&device.publisher, &device.subscriber}) client->send();
    pair.turn();
    bool is_done = pair.is_in_sync();
    for (Device& device : devices) {
      for (Client* client : {&device.publisher, &device.subscriber}) {
        client->receive();
        is_done = is_done && client->output.empty() && client->acknowledged == client->requested;
      }
      is_done = is_done && device.subscriber.delivered == device.sent;
    }
    if (is_done) return;
  }
  require(false, "a message or an acknowledgement is missing, or the standby is not in sync");
}

// Runs the load, and returns the number of messages that were counted.
std::uint32_t run(const Load& load) {
  Pair pair(load);
  std::vector<Device> devices;
  for (std::uint32_t number = 0; number < kDevices; ++number)
    devices.emplace_back(pair, load, number);
  settle(pair, devices);
  for (std::uint32_t round = 0; round < 2 * load.rounds; ++round) {
    if (round == load.rounds) CALLGRIND_START_INSTRUMENTATION;
    const auto senders = std::span(devices).subspan(round * load.senders % kDevices, load.senders);
    for (Device& device : senders) {
      for (std::uint32_t i = 0; i < load.batch; ++i)
        device.message.append(device.publisher.output, {device.publisher.device, device.sent++, 0});
      if (load.qos > 0) device.publisher.requested += load.batch;
    }
    settle(pair, senders);
  }
  pair.require_equal_states();
  return load.rounds * load.senders * load.batch;
}

}  // namespace
}  // namespace tandemq

int main(int argc, char** argv) {
#ifdef __clang__
  std::printf("clang++-%d\n", __clang_major__);
#else
  std::printf("g++-%d\n", __GNUC__);
#endif
  for (const tandemq::Load& load : tandemq::kLoads) {
    if (argc != 2 || load.name != argv[1]) continue;
    std::printf("%u\n", tandemq::run(load));
    return 0;
  }
  tandemq::require(false, "the argument must be the name of a load");
}
