// The topic aliases of one direction of one connection (3.3.2.3.4). Aliases end with the
// connection, so its owner holds them and they are not part of State. Not thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

namespace tandemq::mqtt {

// The aliases that the client has assigned.
class InboundAliases {
 public:
  // Maps `alias` to `topic`. Returns false if it is 0 or above `maximum` [MQTT-3.3.2-8, -9].
  bool assign(std::uint16_t alias, std::string_view topic, std::uint16_t maximum);
  // Returns the topic, or null if the alias has not been assigned.
  [[nodiscard]] const std::string* find(std::uint16_t alias) const;

 private:
  std::vector<std::string> topics_;  // Indexed by alias - 1; grows on demand.
};

// The aliases that the broker assigns for a client. The first topics get them, and keep them.
class OutboundAliases {
 public:
  static constexpr std::size_t kTopicBytesMax = 512;  // A longer topic gets no alias.

  struct Choice {
    std::uint16_t alias = 0;  // 0 if the topic has no alias.
    bool known = false;       // The client knows the alias, so the topic may be omitted.
  };
  explicit OutboundAliases(std::uint16_t maximum = 0) : maximum_(maximum) {}
  // Returns the topic's alias, and assigns one if any is free. Call it only for a packet that will
  // definitely be sent, or the client would never learn the alias.
  Choice choose(std::string_view topic);

 private:
  // Allows a lookup by string_view, without a copy.
  struct TopicHash {
    using is_transparent = void;
    std::size_t operator()(std::string_view topic) const {
      return std::hash<std::string_view>{}(topic);
    }
  };

  std::uint16_t maximum_;
  std::unordered_map<std::string, std::uint16_t, TopicHash, std::equal_to<>> aliases_;
};

}  // namespace tandemq::mqtt
