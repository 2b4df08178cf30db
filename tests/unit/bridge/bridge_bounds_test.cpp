// The bounds that a BridgeProtocol sets to the other site. tests/fuzz/bridge_fuzz.cpp adds the
// link.
#include "tests/unit/bridge/bridge_talk.hpp"
#include "tests/unit/broker/packets.hpp"

namespace tandemq {
namespace {

using enum BridgeDirection;
using mqtt::PacketType;

constexpr BridgeBounds kSmall{1'000, 2'000, 4'000};

Talk talk_with(BridgeTopic line) {
  return Talk({std::move(line)}, {{}, {}}, mqtt::Version::v5, kSmall);
}

}  // namespace

TEST_CASE("a message that its prefix makes too large for MQTT is not encoded") {
  Talk talk({{"#", in, 1, "prefix/", ""}, {"#", out, 1, "", "prefix/"}}, {{}, {}},
            mqtt::Version::v5, kSmall);
  talk.begin();
  talk.answer(message("t", std::string(984, 'x'), 1, 6));  // 1,000 bytes with the prefix.
  CHECK(talk.here<mqtt::Publish>().packet_id == 6);
  talk.answer(message("t", std::string(985, 'x'), 1, 7));
  CHECK(talk.there<mqtt::Ack>().packet_id == 7);
  CHECK(talk.protocol.take_dropped().at(0).topic == "prefix/t");
  talk.protocol.on_local_packet(message("t", std::string(985, 'x'), 1, 8));
  CHECK(is_error(talk.here<mqtt::Ack>().reason));
  CHECK(talk.silent());
}

TEST_CASE("a backlog in front of SUBACK is forwarded in order as soon as the buffer is full") {
  Talk talk = talk_with({"#", in, 1, "", ""});
  talk.there<mqtt::Connect>();
  talk.answer(mqtt::Connack{});
  const auto wanted = talk.there<mqtt::Subscribe>();
  for (std::uint16_t id = 1; id <= 5; ++id) {
    CHECK(talk.silent() == (id <= 3));
    talk.answer(message("t", std::string(600, 'x'), 1, id));
  }
  talk.here<mqtt::Connect>();
  for (int id = 1; id <= 5; ++id) CHECK(talk.here<mqtt::Publish>().packet_id == id);
  CHECK_FALSE(talk.protocol.is_serving());
  talk.answer(mqtt::SubscriptionAck{PacketType::suback, wanted.packet_id, {}, {{}}});
  CHECK(talk.protocol.is_serving());
  talk.here<mqtt::Subscribe>();
}

TEST_CASE("with too many retained topics at the other site, none is compared or replaced") {
  Talk talk = talk_with({"#", both, 1, "", ""});
  talk.there<mqtt::Connect>();
  talk.answer(mqtt::Connack{});
  std::vector<mqtt::Publish> theirs;
  for (int i = 0; i < 100; ++i) theirs.push_back(retained(std::to_string(i), ""));
  talk.compare(std::move(theirs));
  CHECK(talk.question->filters.empty());
  CHECK(talk.protocol.take_dropped().back().reason.starts_with("the other site has too many"));
  talk.here<mqtt::Connect>();
  CHECK(talk.here<mqtt::Subscribe>().entries[0].retain_handling == 2);
  CHECK(talk.silent());
}

TEST_CASE("the other site causes one comparison, however often it sends PINGRESP") {
  Talk talk = talk_with({"#", both, 1, "", ""});
  talk.answer(mqtt::Connack{});
  for (const bool is_first : {true, false}) {
    talk.answer(mqtt::Ping{PacketType::pingresp});
    CHECK(talk.protocol.take_comparison_request().has_value() == is_first);
  }
}

TEST_CASE("a site that does not read gets no more messages, and cannot acknowledge them") {
  Talk talk = talk_with({"#", out, 1, "", ""});
  talk.begin();
  talk.protocol.on_local_packet(message("a", "1", 1, 7));
  talk.there<mqtt::Publish>();
  talk.answer(ack(PacketType::puback, 7));
  talk.here<mqtt::Ack>();
  talk.protocol.set_congested(true);
  talk.protocol.on_local_packet(message("a", "2", 1, 7));
  talk.answer(ack(PacketType::puback, 7));
  CHECK(talk.silent());
  talk.pass_time(70);
  REQUIRE(talk.protocol.end());
  CHECK(talk.protocol.end()->error == "it does not acknowledge messages");
}

}  // namespace tandemq
