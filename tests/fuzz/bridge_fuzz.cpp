// A real BridgeLink between two scripted brokers: the other site on TCP, and this broker on a
// socket pair. The first byte chooses the settings; each step has three bytes, see Script::play().
// All limits are small, so a few steps reach them. The link must write only valid packets that fit,
// and its memory, which the allocator measures, must stay within a fixed bound.
#include "base/ensure.hpp"
#include "bridge/bridge_link.hpp"
#include "mqtt/decode.hpp"
#include "mqtt/encode.hpp"

#include <algorithm>
#include <array>
#include <map>
#include <string>
#include <utility>

#include <asio/io_context.hpp>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sanitizer/allocator_interface.h>
#include <sys/socket.h>
#include <unistd.h>

namespace tandemq {
namespace {

using mqtt::PacketType;
using mqtt::PropertyId;
using mqtt::QoS;
using mqtt::ReasonCode;

// Both limits.max_packet_size and the largest packet of MQTT, as if the setting had its maximum.
constexpr std::uint32_t kPacketBytes = 1'000;
constexpr std::size_t kGrowthMax = 112'000;  // Bytes above the memory of a new connection.
constexpr std::size_t kSentMax = 400'000;    // Bytes from the other site in one input.
constexpr std::size_t kChunkBytes = 2'000;
constexpr std::size_t kStepsMax = 100;

void shrink_buffers(int socket) {
  const int bytes = 4'096;
  for (const int option : {SO_SNDBUF, SO_RCVBUF})
    ::setsockopt(socket, SOL_SOCKET, option, &bytes, sizeof bytes);
}

std::uint16_t port_of(int socket) {
  sockaddr_in address{};
  socklen_t size = sizeof address;
  const bool found = ::getsockname(socket, reinterpret_cast<sockaddr*>(&address), &size) == 0;
  return found && address.sin_family == AF_INET ? ntohs(address.sin_port) : std::uint16_t{0};
}

int listen_on_loopback() {
  const int socket = ::socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);
  const int on = 1;
  const linger reset{1, 0};  // TIME_WAIT would use up the ports.
  ::setsockopt(socket, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  ::setsockopt(socket, SOL_SOCKET, SO_LINGER, &reset, sizeof reset);
  shrink_buffers(socket);
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  ENSURE(::bind(socket, reinterpret_cast<sockaddr*>(&address), sizeof address) == 0 &&
             ::listen(socket, 16) == 0,
         "the fuzzer has a port");
  return socket;
}

BridgeSettings settings_of(std::uint8_t variant, std::uint16_t port) {
  constexpr std::array<std::string_view, 4> kLines = {
      "topic = t/# in 2 a/long/prefix/ \"\"\ntopic = t/# out 2 \"\" a/long/prefix/\n",
      "topic = t/# both 2\n", "topic = t/# in 1\ntopic = t/1 in 2\ntopic = t/# out 1\n",
      "topic = # in 1 west/ \"\" demand\ntopic = t/# out 2\n"};
  return parse_bridges("[west]\naddress = mqtt://127.0.0.1:" + std::to_string(port) +
                           "\nmax_inflight = 3\n" + std::string(kLines[variant % 4U]),
                       "fuzz", "plant")
      ->front();
}

// `form` chooses QoS, retain flag, topic and properties. Sizes are small, near the limit, or large.
mqtt::Publish message_of(std::uint8_t form, std::uint8_t size, std::uint16_t packet_id) {
  mqtt::Publish packet;
  packet.qos = static_cast<QoS>(form % 4U % 3U);
  if (packet.qos != QoS::at_most_once) packet.packet_id = packet_id;
  packet.retain = (form & 0x04U) != 0;
  const std::array<std::string, 4> topics = {"t/1", "t/" + std::to_string(packet_id), "unknown",
                                             "t" + std::string(30, '/')};
  packet.topic = topics[form / 8U % 4U];
  if (form / 32U == 6) packet.properties.add(PropertyId::subscription_identifier, packet_id);
  for (int i = 0; form / 32U == 7 && i < 50; ++i) packet.properties.add_user("", "");
  packet.payload.resize(size < 128U   ? size / 4U
                        : size < 240U ? kPacketBytes - 28U + size % 20U
                                      : (size - 239U) * 16'384U);
  return packet;
}

// One end of a connection of the link.
struct Peer {
  Peer() { input.reserve(8 * kChunkBytes); }
  ~Peer() { close(); }
  Peer(const Peer&) = delete;
  Peer& operator=(const Peer&) = delete;

  void close() {
    if (socket >= 0) ::close(std::exchange(socket, -1));
    input.clear();
  }

  // Calls `handle` for each packet of one read. Returns false if nothing has arrived.
  template <class Handle>
  bool read(Handle handle) {
    std::array<char, 4 * kChunkBytes> buffer{};
    const ssize_t size = reads ? ::recv(socket, buffer.data(), buffer.size(), 0) : -1;
    if (size == 0) close();
    if (size <= 0) return false;
    input.append(buffer.data(), static_cast<std::size_t>(size));
    for (;;) {
      const mqtt::Frame frame = mqtt::cut_frame(input, kPacketBytes);
      if (frame.status == mqtt::FrameStatus::need_more) return true;
      ENSURE(frame.status == mqtt::FrameStatus::complete, "the link encodes no oversized packet");
      auto packet = mqtt::decode(ByteView(input).substr(0, frame.size), version);
      ENSURE(packet, "the link writes valid packets");
      input.erase(0, frame.size);
      if (const auto* connect = std::get_if<mqtt::Connect>(&*packet)) version = connect->version;
      handle(*packet);
    }
  }

  // A full socket ends the connection, so that the peer needs no buffer of its own.
  void write(ByteView bytes) {
    if (::send(socket, bytes.data(), bytes.size(), MSG_NOSIGNAL) != std::ssize(bytes)) close();
  }
  void write(const mqtt::Packet& packet) {
    std::string bytes;
    mqtt::encode(packet, version, bytes);
    write(ByteView(bytes));
  }

  int socket = -1;
  mqtt::Version version = mqtt::Version::v5;
  bool reads = true;
  std::string input;
};

class Script {
 public:
  Script(std::uint8_t variant, int listener)
      : listener_(listener), link_(io_, settings_of(variant, port_of(listener)), callbacks_) {
    if ((variant & 0x04U) != 0) session_.filters.insert("$bridge/west/joined");
    link_.start();
    settle();
    base_bytes_ = __sanitizer_get_current_allocated_bytes();
  }

  void play(std::uint8_t kind, std::uint8_t a, std::uint8_t b) {
    const auto reason = static_cast<ReasonCode>(b < 128U ? 0U : 0x80U + b % 32U);
    switch (kind % 16U) {
      case 0:
        return send([&] { return connack_of(a, reason); });
      case 1:
        return send([&] {
          const std::uint16_t id = subscribe_ids_[a % subscribe_ids_.size()];
          return mqtt::SubscriptionAck{PacketType::suback, id, {}, {reason, reason}};
        });
      case 2:
      case 3:
        return send([&] { return message_of(a, b, next_id()); });
      case 4:
        return send([&] {
          const auto type = static_cast<PacketType>(4U + a % 4U);  // PUBACK to PUBCOMP.
          return mqtt::Ack{type, static_cast<std::uint16_t>(1U + a / 4U % 8U), reason, {}};
        });
      case 5:
        return send([] { return mqtt::Ping{PacketType::pingresp}; });
      case 6:
        return send([&] { return mqtt::Disconnect{reason, {}}; });
      case 7:
        there_.write(ByteView(std::string{static_cast<char>(a), static_cast<char>(b)}));
        break;
      case 8:  // Repeats the next packet. Filling the buffers of the kernel takes a long flood.
        repeats_ = a < 192U ? 1U + a % 32U : 1'024U;
        if (!there_.reads && a >= 16U) repeats_ = 32'768U;
        return;
      case 9:
        there_.reads = a % 2U == 0;
        break;
      case 10:
        here_.reads = a % 2U == 0;
        here_reason_ = b % 4U != 3 ? ReasonCode::success : ReasonCode::quota_exceeded;
        break;
      case 11:
      case 12:
        publish_here(a, std::min<std::uint8_t>(b, 239));
        break;
      case 13:
        now_ += Seconds(a);
        link_.tick();
        break;
      case 14:
        (a % 4U == 3 ? here_ : there_).close();
        settle();
        link_.retry_now();
        break;
      default:
        link_.add_demand({"west/t/" + std::to_string(a % 8U)}, b % 2U == 1);
    }
    settle();
  }

 private:
  BridgeCallbacks make_callbacks() {
    BridgeCallbacks callbacks;
    callbacks.now = [this] { return now_; };
    callbacks.open_local = [this]() -> Result<int> {
      std::array<int, 2> ends{};
      ENSURE(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends.data()) == 0,
             "the fuzzer has sockets");
      for (const int end : ends) shrink_buffers(end);
      here_.close();
      here_.socket = ends[0];
      return ends[1];
    };
    callbacks.find_session = [this](const auto&, const auto& respond) { respond(session_); };
    callbacks.mark_joined = [this](const auto&) { session_.filters.insert("$bridge/west/joined"); };
    callbacks.compare = [](const auto&, const auto&, const auto& respond) { respond({"t/1"}); };
    callbacks.count_dropped = [](const auto&, const BridgeProtocol::Dropped& dropped) {
      ENSURE(dropped.count > 0 && !dropped.reason.empty(), "a drop has a reason");
    };
    callbacks.inform = callbacks.warn = [](const std::string&) {};
    callbacks.packet_size_max = kPacketBytes;
    callbacks.bounds = {kPacketBytes, 2'000, 4'000};
    return callbacks;
  }

  static mqtt::Connack connack_of(std::uint8_t flags, ReasonCode reason) {
    mqtt::Connack packet{(flags & 0x01U) != 0, reason, {}};
    if ((flags & 0x02U) != 0) packet.properties.add(PropertyId::receive_maximum, 1U);
    if ((flags & 0x04U) != 0) packet.properties.add(PropertyId::maximum_qos, 1U);
    if ((flags & 0x08U) != 0) packet.properties.add(PropertyId::retain_available, 0U);
    if ((flags & 0x10U) != 0) packet.properties.add(PropertyId::maximum_packet_size, 500U);
    if ((flags & 0x20U) != 0) packet.properties.add(PropertyId::server_keep_alive, 0U);
    return packet;
  }

  std::uint16_t next_id() { return last_id_ = static_cast<std::uint16_t>(last_id_ % 65'535 + 1); }

  // Sends packets from the other site, in chunks.
  template <class Make>
  void send(Make make) {
    for (unsigned left = std::exchange(repeats_, 1U); left > 0 && sent_ < kSentMax;) {
      if (there_.socket < 0) return;
      output_.clear();
      for (; left > 0 && output_.size() < kChunkBytes; --left)
        mqtt::encode(make(), there_.version, output_);
      sent_ += output_.size();
      const std::size_t connection = connections_;
      for (std::size_t at = 0; at < output_.size() && connection == connections_;
           at += kChunkBytes) {
        there_.write(ByteView(output_).substr(at, kChunkBytes));
        settle();
      }
    }
  }

  // This broker keeps to the window, and to the largest packet of MQTT.
  void publish_here(std::uint8_t form, std::uint8_t size) {
    std::uint16_t id = 1;
    while (in_flight_.contains(id)) ++id;
    const mqtt::Publish packet = message_of(form, size, id);
    if (id > 6 || mqtt::encoded_size(packet, mqtt::Version::v5) > kPacketBytes) return;
    if (packet.qos != QoS::at_most_once) in_flight_[id] = {form, size};
    here_.write(packet);
  }

  void respond_here(const mqtt::Packet& packet) {
    if (std::holds_alternative<mqtt::Connect>(packet))
      for (const auto& [id, choice] : in_flight_) {
        mqtt::Publish again = message_of(choice.first, choice.second, id);
        again.dup = true;
        here_.write(again);
      }
    if (const auto* subscribe = std::get_if<mqtt::Subscribe>(&packet))
      for (const auto& entry : subscribe->entries) session_.filters.insert(entry.filter);
    const auto* message = std::get_if<mqtt::Publish>(&packet);
    if (message != nullptr && message->qos != QoS::at_most_once) {
      const bool qos2 = message->qos == QoS::exactly_once;
      respond(qos2 ? PacketType::pubrec : PacketType::puback, message->packet_id, here_reason_);
    }
    const auto* ack = std::get_if<mqtt::Ack>(&packet);
    if (ack == nullptr) return;
    if (ack->type == PacketType::pubrel) return respond(PacketType::pubcomp, ack->packet_id, {});
    if (ack->type == PacketType::pubrec && !is_error(ack->reason))
      return respond(PacketType::pubrel, ack->packet_id, {});
    in_flight_.erase(ack->packet_id);
  }

  // Collected, because each write takes a whole buffer of the socket pair.
  void respond(PacketType type, std::uint16_t packet_id, ReasonCode reason) {
    mqtt::encode_ack({type, packet_id, reason, {}}, mqtt::Version::v5, responses_);
  }

  bool accept() {
    sockaddr_in from{};
    socklen_t size = sizeof from;
    const int socket =
        ::accept4(listener_, reinterpret_cast<sockaddr*>(&from), &size, SOCK_NONBLOCK);
    if (socket < 0) return false;
    there_.close();
    there_.socket = socket;
    ++connections_;
    for (int other = 3; other < 32; ++other)  // The kernel would buffer megabytes for the link.
      if (port_of(other) == ntohs(from.sin_port)) shrink_buffers(other);
    return true;
  }

  // Runs all three parties until they have nothing to do, and checks the memory.
  void settle() {
    for (bool busy = true; busy;) {
      io_.restart();
      busy = io_.poll() > 0;
      busy |= accept();
      busy |= there_.read([this](const mqtt::Packet& packet) {
        const auto* subscribe = std::get_if<mqtt::Subscribe>(&packet);
        if (subscribe == nullptr) return;
        std::shift_right(subscribe_ids_.begin(), subscribe_ids_.end(), 1);
        subscribe_ids_.front() = subscribe->packet_id;
      });
      busy |= here_.read([this](const mqtt::Packet& packet) { respond_here(packet); });
      if (!responses_.empty()) here_.write(ByteView(std::exchange(responses_, {})));
    }
    ENSURE(base_bytes_ == 0 || __sanitizer_get_current_allocated_bytes() < base_bytes_ + kGrowthMax,
           "the memory of a link is bounded");
  }

  static inline std::string output_ = std::string(300'000, '\0');  // Never grows.
  const int listener_;
  Instant now_{1'000'000};
  asio::io_context io_{1};
  const BridgeCallbacks callbacks_ = make_callbacks();
  BridgeLink link_;
  Peer there_;  // Closes before the link does.
  Peer here_;
  BridgeSession session_;
  std::map<std::uint16_t, std::pair<std::uint8_t, std::uint8_t>> in_flight_;  // Form and size.
  std::array<std::uint16_t, 4> subscribe_ids_{1, 1, 1, 1};                    // The newest first.
  std::string responses_;
  ReasonCode here_reason_ = ReasonCode::success;
  unsigned repeats_ = 1;
  std::uint16_t last_id_ = 0;
  std::size_t sent_ = 0;
  std::size_t connections_ = 0;
  std::size_t base_bytes_ = 0;
};

}  // namespace
}  // namespace tandemq

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  static const int listener = tandemq::listen_on_loopback();
  if (size == 0) return 0;
  tandemq::Script script(data[0], listener);
  for (std::size_t at = 1; at + 3 <= size && at < 3 * tandemq::kStepsMax; at += 3)
    script.play(data[at], data[at + 1], data[at + 2]);
  return 0;
}
