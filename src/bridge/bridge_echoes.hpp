// BridgeEchoes recognises the bridge's own messages when the remote broker sends them back. MQTT
// 3.1.1 has neither No Local nor properties to mark a message, so only topic and payload can be
// compared: each outgoing message cancels one identical incoming message.
//
// A broker that accepts Mosquitto's bridge flag should send no echoes, but some ignore the flag.
// For such a broker, matching stops once more echoes are missing than have arrived. Pure. Owned by
// a BridgeAttempts, because an echo may arrive on the next connection; used on its thread.
#pragma once

#include "mqtt/packet.hpp"

#include <cstdint>
#include <deque>
#include <unordered_map>

namespace tandemq {

class BridgeEchoes {
 public:
  static std::uint64_t digest_of(const mqtt::Publish& packet);

  // Records the start of a connection. `is_certain` means that its CONNECT has no bridge flag, so
  // the remote broker is sure to send the bridge's messages back.
  void connect(bool is_certain);
  // Records an outgoing message that matches one of the bridge's remote subscriptions.
  void record_sent(const mqtt::Publish& packet);
  // Returns whether an incoming message is one that the bridge sent itself. Call it once for every
  // incoming message, because each sent message matches only one.
  bool is_echo(const mqtt::Publish& packet);
  // Forgets sent messages whose echo is overdue; call it once a second while connected. `is_quiet`
  // means that the link has been idle for some seconds, and forgets all of them.
  void tick(bool is_quiet);
  [[nodiscard]] bool is_active() const { return is_certain_ || missed_ <= matched_; }

 private:
  struct Sent {
    std::uint64_t digest = 0;
    std::uint64_t second = 0;
  };
  struct Count {
    std::uint32_t sent = 0;      // The number of entries in sent_ with this digest.
    std::uint32_t expected = 0;  // The number of those, newest first, that still await an echo.
  };

  void forget_oldest();

  std::deque<Sent> sent_;  // Oldest first.
  std::unordered_map<std::uint64_t, Count> counts_;
  // The digests of dropped echoes by packet id, for this connection and the previous one. The
  // remote broker repeats an echo whose acknowledgement was lost.
  std::unordered_map<std::uint16_t, std::uint64_t> dropped_;
  std::unordered_map<std::uint16_t, std::uint64_t> dropped_before_;
  std::uint64_t second_ = 0;
  std::uint64_t matched_ = 0;
  std::uint64_t missed_ = 0;
  bool is_certain_ = false;
};

}  // namespace tandemq
