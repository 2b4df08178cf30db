// FastPath forwards QoS 0 messages from hub to hub without the core thread, along routes that the
// broker has granted (broker/messages/fast_routes.hpp). It reports the forwarded messages ten times
// a second. For QoS 1 and 2 it only builds the message, which goes to the core with its route.
//
// A publisher's messages stay in order. After one of its packets has gone to the core, its messages
// use no route until the core has processed that packet. And before such a packet goes to the core,
// all forwarded messages have been passed to the receivers' hubs. Owned by a Hub; its thread.
#pragma once

#include "broker/event.hpp"
#include "broker/messages/fast_route.hpp"
#include "mqtt/encode.hpp"
#include "server/net/client_socket.hpp"
#include "server/net/event_queue.hpp"
#include "server/net/hub_loop.hpp"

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
  std::uint8_t from = 0;  // The sink number of the sending hub.
  std::vector<Item> items;
  std::size_t to_confirm = 0;  // The work to confirm once this batch is delivered.
  std::size_t confirmed = 0;   // The work that the sending hub confirms with this batch.
};

class FastPath {
 public:
  struct Callbacks {
    // Sends to a client of this hub.
    std::function<void(ConnectionId, mqtt::PublishParts&)> deliver;
    std::function<void(std::uint8_t sink, ForwardBatch&&)> pass_on;
    std::function<void()> schedule_turn;  // Called when there is a new event for the core.
  };

  // A client with routes.
  struct Publisher {
    struct Entry {
      RouteRef route;
      std::vector<std::uint8_t> other_hubs;  // The other hubs that have receivers.
      std::uint32_t count = 0;               // The number of unreported messages.
      std::uint64_t bytes = 0;               // Their payload bytes.
      std::string sample{};                  // See Forwarded.
      std::uint32_t last_bytes = 0;
    };

    ConnectionId id{};
    std::shared_ptr<const RouteLease> lease;
    // The routes by topic as the client sends it. A key points into the route's own topic.
    std::unordered_map<std::string_view, Entry> routes;
    std::vector<Entry*> unreported;
    std::uint64_t last_event = 0;  // The number of the client's last event for the core, or 0.

    [[nodiscard]] bool forwards() const { return lease->qos == mqtt::QoS::at_most_once; }
  };

  FastPath(HubLoop& loop, EventQueue& events, std::uint8_t sink, Callbacks callbacks);

  // Gives the client a route. `mount_point` is the mount point of the client's listener.
  Publisher& add(ClientSocket& socket, RouteRef route, std::string_view mount_point);
  void remove(ConnectionId id);  // Reports the client's forwarded messages, and drops its routes.

  // Returns true if a client with QoS 0 routes must not be read now: the core has yet to process
  // its last packet, or other hubs are behind. Without this wait, the messages of a publisher that
  // never pauses would all go to the core.
  [[nodiscard]] bool must_wait(ClientSocket& socket);
  // Splits the client's bytes into packets, and sends each message that has a route along it. All
  // other packets become events. Returns true if the client has QoS 0 routes, which bypass the
  // core.
  bool cut_packets(ClientSocket& socket, ByteView bytes, std::uint32_t packet_size_max);
  // Delivers the PUBLISH in `frame`, a whole packet, to the receivers of its route. Returns false,
  // and does nothing, if no route applies and the packet has to go to the core.
  bool forward(Publisher& publisher, ByteView frame, std::size_t header_size,
               mqtt::Version version);

  // Sends the gathered messages to the other hubs. Call it before events go to the core.
  void pass_on();
  // Delivers the messages that another hub has forwarded, and processes its confirmations.
  void on_forwarded(const ForwardBatch& batch);
  // Returns whether other hubs are so far behind that publishers with routes should not be read.
  [[nodiscard]] bool congested() const;

 private:
  struct OtherHub {
    std::vector<ForwardBatch::Item> items;
    std::size_t work = 0;  // The work for which no confirmation has been requested yet.
  };

  // Returns the client's routes, or null if it has none. Revoked routes are dropped, and give null.
  [[nodiscard]] Publisher* find(ClientSocket& socket);
  void report(Publisher& publisher);
  void deliver(const FastRoute& route, ByteView payload);
  void sweep_later();

  const std::uint8_t sink_;
  const Callbacks callbacks_;
  std::unordered_map<ConnectionId, Publisher> publishers_;
  std::map<std::uint8_t, OtherHub> others_;  // The other hubs, by sink number.
  std::size_t unconfirmed_ = 0;              // The work that other hubs have yet to confirm.
  std::uint64_t work_ = 0;  // The deliveries so far; a large payload counts as several.
  HubLoop& loop_;
  EventQueue& events_;
  bool sweeps_ = false;  // Whether the report timer is set.
};

}  // namespace tandemq
