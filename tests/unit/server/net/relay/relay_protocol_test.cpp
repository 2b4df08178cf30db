#include "server/net/relay/relay_protocol.hpp"

#include "access/digest.hpp"

#include <string>

#include <doctest/doctest.h>

namespace tandemq {
namespace {

const RelayKeys kKeys = relay_keys_of({"the secret of the pair"});
const std::string kGreetings = relay_greeting({1}) + relay_greeting({2});

RelayHeader sample() {
  return {false,
          {*parse_ip_address("2001:db8::7"), 50'123},
          {*parse_ip_address("192.0.2.2"), 1883},
          3,
          std::string(kRelayRulesBytes, 'r')};
}

}  // namespace

TEST_CASE("a relay header and its response are read as they were written") {
  CHECK(relay_greeting({}).size() == kRelayGreetingBytes);
  const std::string bytes = write_relay_header(sample(), kKeys, kGreetings);
  CHECK(bytes.size() == kRelayHeaderBytes);
  const auto proved = read_relay_header(bytes, kKeys, kGreetings);
  REQUIRE(proved.has_value());
  CHECK(proved->header == sample());
  for (const RelayVerdict verdict :
       {RelayVerdict::accepted, RelayVerdict::not_primary, RelayVerdict::no_listener}) {
    const std::string response = write_relay_response(verdict, proved->key, kGreetings);
    CHECK(response.size() == kRelayResponseBytes);
    CHECK(read_relay_response(response, kKeys, kGreetings) == verdict);
  }
}

TEST_CASE("no field of a relay header or a response can be changed") {
  const std::string header = write_relay_header(sample(), kKeys, kGreetings);
  for (std::size_t i = 0; i < kRelayHeaderBytes - 32; ++i) {
    std::string changed = header;
    changed[i] = static_cast<char>(changed[i] ^ 1);
    CHECK_FALSE(read_relay_header(changed, kKeys, kGreetings).has_value());
  }
  std::string response = write_relay_response(RelayVerdict::not_primary, kKeys[0], kGreetings);
  response[0] = static_cast<char>(RelayVerdict::accepted);
  CHECK_FALSE(read_relay_response(response, kKeys, kGreetings).has_value());
}

TEST_CASE("a relay header or a response of another connection is refused") {
  const std::string header = write_relay_header(sample(), kKeys, kGreetings);
  CHECK_FALSE(
      read_relay_header(header, kKeys, relay_greeting({1}) + relay_greeting({3})).has_value());
  const std::string response = write_relay_response(RelayVerdict::accepted, kKeys[0], kGreetings);
  CHECK_FALSE(
      read_relay_response(response, kKeys, relay_greeting({3}) + relay_greeting({2})).has_value());
}

TEST_CASE("the key of a follower proves no relay header") {
  const std::string key = hmac_sha256("the secret of the pair", "tandemq follower at another site");
  for (const RelayKeys& keys : {RelayKeys{key}, relay_keys_of({key})})
    CHECK_FALSE(read_relay_header(write_relay_header(sample(), keys, kGreetings), kKeys, kGreetings)
                    .has_value());
}

TEST_CASE("the relay works in each step of a change of the secret") {
  const RelayKeys both = relay_keys_of({"new", "old"});
  const auto agree = [](const RelayKeys& standby, const RelayKeys& primary) {
    const auto proved =
        read_relay_header(write_relay_header(sample(), standby, kGreetings), primary, kGreetings);
    if (!proved) return false;
    const auto response = write_relay_response(RelayVerdict::accepted, proved->key, kGreetings);
    return read_relay_response(response, standby, kGreetings).has_value();
  };
  for (const RelayKeys& keys : {relay_keys_of({"old"}), both, relay_keys_of({"new"})}) {
    CHECK(agree(keys, both));
    CHECK(agree(both, keys));
  }
  CHECK_FALSE(agree(relay_keys_of({"old"}), relay_keys_of({"new"})));
}

}  // namespace tandemq
