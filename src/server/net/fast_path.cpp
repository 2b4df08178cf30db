#include "server/net/fast_path.hpp"

#include "base/wire.hpp"
#include "mqtt/frame.hpp"
#include "server/net/mount_point.hpp"

#include <algorithm>
#include <utility>

namespace tandemq {
namespace {

constexpr Milliseconds kReportInterval = 100ms;
constexpr unsigned kPlainPublish = 0x30;  // A PUBLISH with QoS 0, without DUP and RETAIN.
// A unit of work is a delivery, or this many bytes of a payload that waits for another hub.
constexpr std::size_t kWorkBytes = 128;
constexpr std::size_t kConfirmWork = 8'192;  // Less is not worth waking a thread.
constexpr std::size_t kUnconfirmedMax = 65'536;
// The work for one read on the core thread, about 20 ms. The remaining messages of the read go
// through the core, which works in time slices.
constexpr std::uint64_t kReadWorkMax = 500'000;

struct PlainPublish {
  // Null if the packet is no plain PUBLISH, or has no route.
  FastPath::Publisher::Entry* entry = nullptr;
  std::uint16_t packet_id = 0;
  ByteView payload;
};

PlainPublish read_plain(FastPath::Publisher& publisher, ByteView frame, std::size_t header_size,
                        mqtt::Version version) {
  const auto qos = static_cast<unsigned>(publisher.lease->qos);
  if (static_cast<unsigned char>(frame.front()) != (kPlainPublish | qos << 1U)) return {};
  if (version == mqtt::Version::v5 && mqtt::has_padded_length(frame, header_size)) return {};
  Reader reader(frame.substr(header_size));
  const ByteView topic = reader.u16_bytes();
  const std::uint16_t packet_id = qos > 0 ? reader.u16() : 0;
  if (qos > 0 && packet_id == 0) return {};  // [MQTT-2.2.1-3]
  const bool has_properties = version == mqtt::Version::v5 && reader.u8() != 0;
  if (!reader.ok() || has_properties || reader.size() > publisher.lease->payload_max) return {};
  // The broker has checked each topic that has a route.
  const auto found = publisher.routes.find(topic);
  if (found == publisher.routes.end()) return {};
  return {&found->second, packet_id, reader.remaining()};
}

// Builds a message of QoS 1 or 2 as an event. Returns false if the packet has to be decoded.
bool build_on_route(FastPath::Publisher& publisher, ByteView frame, std::size_t header_size,
                    mqtt::Version version, std::vector<Event>& events) {
  const PlainPublish packet = read_plain(publisher, frame, header_size, version);
  if (packet.entry == nullptr) return false;
  auto message = std::make_shared_for_overwrite<Message>();  // Each member has an initialiser.
  message->qos = publisher.lease->qos;
  message->topic = std::string(packet.entry->route->topic);
  message->payload = std::string(packet.payload);
  events.emplace_back(
      ReceivedOnRoute{publisher.id, packet.entry->route, std::move(message), packet.packet_id});
  return true;
}

}  // namespace

FastPath::FastPath(HubLoop& loop, EventQueue& events, std::uint8_t sink, Callbacks callbacks)
    : sink_(sink), callbacks_(std::move(callbacks)), loop_(loop), events_(events) {}

FastPath::Publisher& FastPath::add(ClientSocket& socket, RouteRef route,
                                   std::string_view mount_point) {
  const ConnectionId id = socket.id;
  const auto known = publishers_.find(id);
  if (known != publishers_.end() && known->second.lease != route->lease) remove(id);
  Publisher& publisher = publishers_[id];
  publisher.id = id;
  publisher.lease = route->lease;
  Publisher::Entry entry{std::move(route), {}};
  for (const FastRoute::Receiver& receiver : entry.route->receivers) {
    const std::uint8_t sink = connection_sink(receiver.connection);
    if (receiver.connection == ConnectionId::none || sink == sink_) continue;
    if (entry.other_hubs.empty() || entry.other_hubs.back() != sink)
      entry.other_hubs.push_back(sink);
  }
  const std::string_view topic = without_mount_point(entry.route->topic, mount_point);
  publisher.routes.try_emplace(topic, std::move(entry));
  sweep_later();
  socket.routed = true;
  if (!publisher.forwards() || publisher.last_event != 0) return publisher;
  // Earlier messages may still be passing through the core. This event marks their end.
  events_.pending().emplace_back(Receiving{id});
  callbacks_.schedule_turn();
  publisher.last_event = events_.await_all();
  return publisher;
}

FastPath::Publisher* FastPath::find(ClientSocket& socket) {
  if (!socket.routed) return nullptr;
  const auto found = publishers_.find(socket.id);
  if (found != publishers_.end() && !found->second.lease->revoked) return &found->second;
  remove(socket.id);
  socket.routed = false;
  return nullptr;
}

void FastPath::remove(ConnectionId id) {
  if (auto removed = publishers_.extract(id)) report(removed.mapped());
}

bool FastPath::must_wait(ClientSocket& socket) {
  const Publisher* const publisher = find(socket);
  return publisher != nullptr && publisher->forwards() &&
         (!events_.is_processed(publisher->last_event) || congested());
}

bool FastPath::cut_packets(ClientSocket& socket, ByteView bytes, std::uint32_t packet_size_max) {
  std::vector<Event>& events = events_.pending();
  const auto cut = [&](const Inbox::Bypass& bypass) {
    socket.inbox.parse(bytes, socket.id, packet_size_max, events, socket.gate.get(), bypass);
  };
  Publisher* const publisher = find(socket);
  if (publisher == nullptr || !publisher->forwards()) {
    const auto build = [&](ByteView frame, std::size_t header_size) {
      return build_on_route(*publisher, frame, header_size, socket.inbox.version(), events);
    };
    cut(publisher == nullptr ? Inbox::Bypass() : std::ref(build));
    return false;
  }
  const std::size_t count = events.size();
  const bool is_next = events_.is_processed(publisher->last_event);
  const std::uint64_t work_max = loop_.is_on_core() ? work_ + kReadWorkMax : UINT64_MAX;
  const auto try_route = [&](ByteView frame, std::size_t header_size) {
    if (is_next && events.size() == count && work_ < work_max &&
        forward(*publisher, frame, header_size, socket.inbox.version()))
      return true;
    report(*publisher);  // The packet may end the connection.
    return false;
  };
  cut(std::ref(try_route));
  if (events.size() > count) publisher->last_event = events_.await_all();
  return true;
}

bool FastPath::forward(Publisher& publisher, ByteView frame, std::size_t header_size,
                       mqtt::Version version) {
  const PlainPublish packet = read_plain(publisher, frame, header_size, version);
  if (packet.entry == nullptr) return false;
  Publisher::Entry& entry = *packet.entry;
  const ByteView payload = packet.payload;
  if (entry.count++ == 0) publisher.unreported.push_back(&entry);
  entry.bytes += payload.size();
  if (entry.route->sample_bytes != 0) {
    entry.sample.assign(payload.substr(0, entry.route->sample_bytes));
    entry.last_bytes = static_cast<std::uint32_t>(payload.size());
  }
  for (const std::uint8_t sink : entry.other_hubs) {
    OtherHub& other = others_[sink];
    other.items.push_back({entry.route, std::string(payload)});
    other.work +=
        entry.route->receivers.size() / entry.other_hubs.size() + payload.size() / kWorkBytes;
  }
  work_ += entry.route->receivers.size() * (1 + payload.size() / kWorkBytes);
  deliver(*entry.route, payload);
  return true;
}

void FastPath::deliver(const FastRoute& route, ByteView payload) {
  const ConnectionId first = make_connection_id(sink_, 1, 0);
  auto receiver = std::partition_point(
      route.receivers.begin(), route.receivers.end(),
      [first](const FastRoute::Receiver& one) { return one.connection < first; });
  for (; receiver != route.receivers.end() && connection_sink(receiver->connection) == sink_;
       ++receiver) {
    mqtt::PublishParts parts;
    parts.topic = route.topic;
    parts.payload = payload;
    parts.subscription_ids = receiver->subscription_ids;
    callbacks_.deliver(receiver->connection, parts);
  }
}

void FastPath::report(Publisher& publisher) {
  if (publisher.unreported.empty()) return;
  for (Publisher::Entry* const entry : publisher.unreported)
    events_.pending().emplace_back(Forwarded{
        publisher.id, entry->route, std::exchange(entry->count, 0), std::exchange(entry->bytes, 0),
        std::exchange(entry->sample, {}), entry->last_bytes});
  callbacks_.schedule_turn();
  publisher.unreported.clear();
}

void FastPath::pass_on() {
  for (auto& [sink, other] : others_) {
    if (other.items.empty()) continue;
    const std::size_t to_confirm = other.work >= kConfirmWork ? std::exchange(other.work, 0) : 0;
    unconfirmed_ += to_confirm;
    callbacks_.pass_on(sink, {sink_, std::exchange(other.items, {}), to_confirm, 0});
  }
}

void FastPath::on_forwarded(const ForwardBatch& batch) {
  for (const ForwardBatch::Item& item : batch.items) deliver(*item.route, item.payload);
  unconfirmed_ -= batch.confirmed;
  if (batch.to_confirm > 0) callbacks_.pass_on(batch.from, {sink_, {}, 0, batch.to_confirm});
}

bool FastPath::congested() const {
  return unconfirmed_ >= kUnconfirmedMax;
}

void FastPath::sweep_later() {
  if (publishers_.empty() || std::exchange(sweeps_, true)) return;
  loop_.after(kReportInterval, [this] {
    sweeps_ = false;
    for (auto& [id, publisher] : publishers_) report(publisher);
    std::erase_if(publishers_, [](const auto& one) { return one.second.lease->revoked.load(); });
    sweep_later();
  });
}

}  // namespace tandemq
