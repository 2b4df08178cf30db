// FastPath: forwards QoS 0 from hub to hub, without the core thread, along routes that the broker
// has granted (broker/messages/fast_routes.hpp). It reports what it has forwarded ten times a
// second. Of QoS 1 and 2 it builds the message, which goes to the core with its route.
//
// The messages of a publisher stay in order. After a packet that went to the core, its messages
// take no route until the core has processed that packet. Before such a packet goes to the core,
// all that was forwarded is with the hubs of the receivers. Owned by a Hub; its thread.
#pragma once

#include "broker/event.hpp"
#include "broker/messages/fast_route.hpp"
#include "mqtt/encode.hpp"
#include "net/client_socket.hpp"
#include "net/event_queue.hpp"
#include "net/hub_loop.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

namespace tandemq {

// Messages for the receivers at another hub.
struct ForwardBatch {
  struct Item {
    RouteRef route;
    std::string payload;
  };
  std::uint8_t from = 0;  // The sink of the hub that sends it.
  std::vector<Item> items;
  std::size_t to_confirm = 0;  // Work that the other hub confirms when this batch is done.
  std::size_t confirmed = 0;   // The answer to that.
};

class FastPath {
 public:
  struct Callbacks {
    std::function<void(ConnectionId, mqtt::PublishParts&)> deliver;  // To a client of this hub.
    std::function<void(std::uint8_t sink, ForwardBatch&&)> pass_on;
    std::function<void()> schedule_turn;  // There is a new event for the core.
  };

  // A client with routes.
  struct Publisher {
    struct Entry {
      RouteRef route;
      std::vector<std::uint8_t> other_hubs;  // Of its receivers.
      std::uint32_t count = 0;               // Messages that are not reported yet,
      std::uint64_t bytes = 0;               // and their payloads.
    };

    ConnectionId id{};
    std::shared_ptr<const RouteLease> lease;
    // By the topic as the client sends it, which is a part of the topic of the route.
    std::unordered_map<std::string_view, Entry> routes;
    std::vector<Entry*> unreported;
    std::uint64_t last_event = 0;  // The number of its last event for the core, from 1.

    [[nodiscard]] bool forwards() const { return lease->qos == mqtt::QoS::at_most_once; }
  };

  FastPath(HubLoop& loop, EventQueue& events, std::uint8_t sink, Callbacks callbacks);

  // Gives the client a route. `mount_point` is that of its listener.
  Publisher& add(ClientSocket& socket, RouteRef route, std::string_view mount_point);
  void remove(ConnectionId id);  // Reports first.

  // Returns true if the client must not be read now, because its messages would go to the core. A
  // publisher that never pauses would then never use its routes.
  [[nodiscard]] bool must_wait(ClientSocket& socket);
  // Passes the bytes to the client's Inbox, and sends each message that has a route along it. All
  // other packets become events. Returns true if the client's routes bypass the core.
  bool cut_packets(ClientSocket& socket, ByteView bytes, std::uint32_t packet_size_max);
  // Forwards `frame`, which is a whole packet. Returns false if it has to go to the core.
  bool forward(Publisher& publisher, ByteView frame, std::size_t header_size,
               mqtt::Version version);

  void pass_on();  // What is gathered for other hubs; before events go to the core.
  void on_forwarded(const ForwardBatch& batch);
  // Other hubs have so much left to do that publishers with routes should not be read.
  [[nodiscard]] bool congested() const;

 private:
  struct OtherHub {
    std::vector<ForwardBatch::Item> items;
    std::size_t work = 0;  // Passed on or gathered, and not asked to be confirmed yet.
  };

  // Returns null if the client has no routes, or they were revoked.
  [[nodiscard]] Publisher* find(ClientSocket& socket);
  void report(Publisher& publisher);
  void deliver(const FastRoute& route, ByteView payload);
  void sweep_later();

  const std::uint8_t sink_;
  const Callbacks callbacks_;
  std::unordered_map<ConnectionId, Publisher> publishers_;
  std::map<std::uint8_t, OtherHub> others_;  // By sink.
  std::size_t unconfirmed_ = 0;              // Work.
  std::uint64_t work_ = 0;  // The deliveries so far; one of a large payload counts as several.
  HubLoop& loop_;
  EventQueue& events_;
  bool sweeps_ = false;  // The timer is set.
};

}  // namespace tandemq
