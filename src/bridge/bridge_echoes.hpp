// BridgeEchoes: recognises the bridge's own messages when the other site sends them back.
// MQTT 3.1.1 has no No Local, and no property that could mark a message, so only topic and payload
// can be compared: each message that goes out cancels one equal message that comes in.
//
// A site that accepts Mosquitto's bridge flag should send nothing back, but some accept the flag
// and ignore it. For such a site the comparison ends when more echoes are missing than have come.
// Pure. Owned by a BridgeAttempts, because an echo may come on the next connection.
#pragma once

#include "mqtt/packet.hpp"

#include <cstdint>
#include <deque>
#include <unordered_map>

namespace tandemq {

class BridgeEchoes {
 public:
  static std::uint64_t digest_of(const mqtt::Publish& packet);

  // A connection begins. `is_certain`: the site has no bridge flag.
  void connect(bool is_certain);
  void record_sent(const mqtt::Publish& packet);  // One that matches a subscription there.
  bool is_echo(const mqtt::Publish& packet);      // To be asked of each message that comes in.
  // Once a second while connected. `is_quiet`: nothing has crossed the link for some seconds.
  void tick(bool is_quiet);
  [[nodiscard]] bool is_active() const { return is_certain_ || missed_ <= matched_; }

 private:
  struct Sent {
    std::uint64_t digest = 0;
    std::uint64_t second = 0;
  };
  struct Count {
    std::uint32_t sent = 0;      // Entries of sent_.
    std::uint32_t expected = 0;  // The newest of them, whose echo has not come.
  };

  void forget_oldest();

  std::deque<Sent> sent_;  // Oldest first.
  std::unordered_map<std::uint64_t, Count> counts_;
  // The digests of echoes by packet id, of this connection and the one before. The site repeats an
  // echo whose acknowledgement was lost.
  std::unordered_map<std::uint16_t, std::uint64_t> dropped_;
  std::unordered_map<std::uint16_t, std::uint64_t> dropped_before_;
  std::uint64_t second_ = 0;
  std::uint64_t matched_ = 0;
  std::uint64_t missed_ = 0;
  bool is_certain_ = false;
};

}  // namespace tandemq
