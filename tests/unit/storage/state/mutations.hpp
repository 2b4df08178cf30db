// Mutations for tests of the State: short builders, and a generator of valid random ones.
// Used by the tests of the session layer.
#pragma once

#include "storage/state/state.hpp"

#include <cstdint>
#include <random>
#include <string>
#include <string_view>
#include <vector>

namespace tandemq::tests {

inline constexpr auto kAnn = static_cast<SessionId>(1);
inline constexpr auto kBob = static_cast<SessionId>(2);

SessionOpened opened(SessionId id, std::string client_id, bool persistent = true);
MessageStored stored(std::uint64_t id, std::string topic, std::string payload = "x");
// Returns a Queued mutation with QoS 2.
Queued queued(SessionId session, std::uint64_t message, std::uint64_t sequence,
              std::uint16_t packet_id = 0);
WillSet will_of(std::string client_id);

class SeededRandom {
 public:
  explicit SeededRandom(std::uint32_t seed) : engine_(seed) {}
  std::uint32_t below(std::uint32_t n) { return static_cast<std::uint32_t>(engine_() % n); }
  bool once_in(std::uint32_t n) { return below(n) == 0; }

 private:
  std::mt19937 engine_;
};

// Uses few clients and topics, so that mutations often interact.
class RandomSteps {
 public:
  // `volatile_too`: with sessions that end with their connection, which are not in the log.
  explicit RandomSteps(std::uint32_t seed, bool volatile_too = true)
      : random_(seed), volatile_too_(volatile_too) {}
  // Returns the mutations of one random step on `state`, to be applied in order.
  std::vector<Mutation> next(const State& state);
  SeededRandom& random() { return random_; }

 private:
  std::vector<Mutation> of_session(const State& state, const Session& session);
  std::vector<Mutation> of_delivery(const Session& session);
  std::vector<Mutation> of_incoming(const Session& session);
  std::vector<Mutation> of_will(const State& state);
  Mutation of_site(const State& state);
  std::vector<Mutation> message(const State& state);
  std::string topic() { return "t/" + std::to_string(random_.below(5)); }
  bool persistent() { return !volatile_too_ || !random_.once_in(3); }
  std::string client_id() { return "c" + std::to_string(random_.below(6)); }

  SeededRandom random_;
  bool volatile_too_;
  std::int64_t now_ms_ = 1'000;
};

}  // namespace tandemq::tests
