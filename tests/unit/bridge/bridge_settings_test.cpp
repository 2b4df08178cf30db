#include "bridge/bridge_settings.hpp"

#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

namespace tandemq {
namespace {

std::string complaint(const std::string& text) {
  const auto bridges = parse_bridges(text, "b.conf", "plant");
  return bridges ? "" : bridges.error().text;
}

// A bridge that lacks nothing, and this line.
std::string complaint_about(const std::string& line) {
  return complaint("[west]\naddress = mqtt://w\ntopic = a out 0\n" + line + "\n");
}

}  // namespace

TEST_CASE("a file of bridges is read with the words of Mosquitto") {
  const auto bridges = parse_bridges(
      "# A comment.\n"
      "[west]\n"
      "address = mqtts://west.example.com?ca=/etc/w%26e.pem&cert=/c.pem&key=/k.pem\r\n"
      "address = mqtt://[2001:db8::7]:1884\n"
      "topic = sensors/# both 1\n"
      "  topic = # in 2 \"\" west/\n"
      "topic = \"\" out 0 state plant7/state\n"
      "\n"
      "[east-2]\n"
      "address = mqtt://east\n"
      "client_id = plant 7\n"
      "user = me\n"
      "password_file = /run/pw\n"
      "max_inflight = 20\n"
      "topic = a/+ out 1\n",
      "b.conf", "plant");
  REQUIRE(bridges);
  REQUIRE(bridges->size() == 2);
  const BridgeSettings& west = (*bridges)[0];
  CHECK(west.client_id == "plant.west");
  REQUIRE(west.addresses.size() == 2);
  CHECK(west.addresses[0] == BridgeAddress{"mqtts://west.example.com", "west.example.com", 8883,
                                           true, "/etc/w&e.pem", "/c.pem", "/k.pem"});
  CHECK(west.addresses[1].host == "2001:db8::7");
  CHECK(west.addresses[1].port == 1884);
  CHECK(west.topics ==
        std::vector<BridgeTopic>{{"sensors/#", BridgeDirection::both, 1, "", ""},
                                 {"#", BridgeDirection::in, 2, "", "west/"},
                                 {"", BridgeDirection::out, 0, "state", "plant7/state"}});
  const BridgeSettings& east = (*bridges)[1];
  CHECK(east.name == "east-2");
  CHECK(east.client_id == "plant 7");
  CHECK(east.addresses[0].port == 1883);
  CHECK(east.max_inflight == 20);
}

TEST_CASE("what is wrong in a file of bridges is named with its line") {
  CHECK(complaint_about("").empty());
  CHECK(complaint("address = mqtt://w\n").starts_with("b.conf:1: 'address (hidden)': expected ["));
  CHECK(complaint("[a b]\n").starts_with("b.conf:1: '[a b]': expected [NAME]"));
  CHECK(complaint_about("[west]").starts_with(
      "b.conf:4: '[west]': expected [NAME] with a unique name"));
  CHECK(complaint("[west]\ntopic = a out 0\n") ==
        "b.conf: the bridge 'west' has no line with address");
  CHECK(complaint("[west]\naddress = mqtt://w\n") ==
        "b.conf: the bridge 'west' has no line with topic");
  CHECK(complaint_about("windows = 3").starts_with("b.conf:4: windows: the key is not known"));
  CHECK(complaint_about("max_inflight = 0") ==
        "b.conf:4: max_inflight: '0': expected a number from 1 to 10000");
  CHECK(complaint_about("address = west:1883")
            .starts_with("b.conf:4: address: 'west:1883': expected mqtt://HOST:PORT"));
  CHECK(complaint_about("address = mqtt://w?ca=/a").find("with mqtts://") != std::string::npos);
  CHECK(complaint_about("address = mqtts://w?cert=/a").find("one needs the other") !=
        std::string::npos);
  CHECK(
      complaint_about("topic = a up 1").starts_with("b.conf:4: topic: 'up': expected FILTER out"));
  CHECK(complaint_about("topic = a out 3") ==
        "b.conf:4: topic: '3': expected a number from 0 to 2");
  CHECK(complaint_about("topic = a#/b out 1").find("is not a topic filter") != std::string::npos);
  CHECK(complaint_about("topic = a out 1 x+/").find("is not a topic filter") != std::string::npos);
}

TEST_CASE("the filter that a line subscribes to can be shared") {
  const auto parsed = [](const std::string& line) {
    return parse_bridges("[w]\naddress = mqtt://w\ntopic = " + line, "f", "c").value()[0].topics[0];
  };
  BridgeTopic expected{"a/#", BridgeDirection::in, 1, "x/", "", false, "$share/g/"};
  for (const char* line :
       {"$share/g/a/# in 1 x/", "a/# in 1 x/ $share/g/", "g/a/# in 1 x/ $share/"})
    CHECK_MESSAGE(parsed(line) == expected, line);
  expected.direction = BridgeDirection::out;
  CHECK(parsed("a/# out 1 $share/g/x/") == expected);
  for (const std::string line : {"$share/g/a both 1", "$share/g/a in 1 demand", "$share/g in 1",
                                 "$share/+/a in 1", "a in 1 $share/g/", "a out 1 x/ $share/g/"})
    CHECK_MESSAGE(complaint_about("topic = " + line).starts_with("b.conf:4: topic: "), line);
}

TEST_CASE("an address can be a WebSocket, and can have a proxy") {
  const auto bridges = parse_bridges(
      "[west]\ntopic = a out 0\naddress = ws://w\naddress = ws://[::1]:81/\n"
      "address = "
      "wss://w/a:b/c?ca=/ca&proxy=http://p:3128/&proxy_user=a%26b&proxy_password_file=/p\n"
      "address = mqtt://w?proxy=http://[::1]:8080\n",
      "b.conf", "plant");
  REQUIRE(bridges);
  const std::vector<BridgeAddress> expected = {
      {"ws://w", "w", 80, false, "", "", "", "", "/mqtt"},
      {"ws://[::1]:81/", "::1", 81, false, "", "", "", "", "/"},
      {"wss://w/a:b/c", "w", 443, true, "/ca", "", "", "", "/a:b/c", "p", 3128, "a&b", "/p"},
      {"mqtt://w", "w", 1883, false, "", "", "", "", "", "::1", 8080}};
  CHECK(bridges->front().addresses == expected);
}

TEST_CASE("the error about a WebSocket or proxy names the mistake, and never a password") {
  const std::vector<std::pair<std::string, std::string>> mistakes = {
      {"ws://w/a b", "special characters of the path"},
      {"ws://w/?ca=/a", "with mqtts:// and wss://"},
      {"mqtt://w?server_name=hub", "with mqtts:// and wss://"},
      {"mqtts://w?server_name=.com", "expected one name"},
      {"mqtt://w/path", "expected HOST:PORT"},
      {"ws://w?proxy=http://p", "expected http://HOST:PORT"},
      {"ws://w?proxy=https://p:1", "expected http://HOST:PORT"},
      {"ws://w?proxy=http://u:secret@p:1", "use the parameters proxy_user and"},
      {"http://w?proxy=http://u:secret@p:1", "ws://HOST:PORT/PATH"},
      {"ws://w?proxy=http://p:1&proxy_password=secret", "'proxy_password' is not known"},
      {"ws://w?proxy=http://p:1&proxy_user=u", "one needs the other"},
      {"ws://w?proxy_user=u&proxy_password_file=/p", "needs the parameter 'proxy'"},
      {"ws://w?proxy=http://p:1&proxy_user=u:secret&proxy_password_file=/p", "no ':'"}};
  for (const auto& [address, expected] : mistakes) {
    const std::string error = complaint_about("address = " + address);
    CAPTURE(error);
    CHECK(error.find(expected) != std::string::npos);
    CHECK(error.find("secret") == std::string::npos);
  }
}

TEST_CASE("two bridges cannot have one session at the other site") {
  const std::string rest = "address = mqtt://w\ntopic = a out 1\nclient_id = ";
  CHECK(complaint("[a]\n" + rest + "x\n[b]\n" + rest + "y\n").empty());
  CHECK(complaint("[a]\n" + rest + "x\n[b]\n" + rest + "x\n") ==
        "b.conf: the bridges 'a' and 'b' have the same address and client_id");
}

TEST_CASE("a line whose value could be too long for a packet is refused") {
  const std::string text(65'530, 'a');
  for (const std::string& line : {"client_id = " + text, "topic = " + text + " in 1"})
    CHECK(complaint_about(line) == "b.conf:4: the line has more than 60,000 bytes");
}

}  // namespace tandemq

TEST_CASE("the text of a bridge has only the units that every version reads") {
  const std::string head = "[w]\naddress = mqtt://h\ntopic = # out 1\nqueue.bytes = 1M\n";
  const auto all =
      tandemq::parse_bridges(head + "keep_alive_s = 1h\nmax_packet_size = 1KB\n", "f", "c");
  REQUIRE(all.has_value());
  CHECK(all->front().keep_alive_s == 3'600);
  CHECK(all->front().text == head + "keep_alive_s = 3600\nmax_packet_size = 1024\n");
}

TEST_CASE("a comment may follow any line of a bridge except free text") {
  const std::string texts = "address = mqtt://h\ntopic = # out 1\nuser = #u\npassword = a # b\n";
  const auto all = tandemq::parse_bridges("[w] # x\n" + texts + "max_qos = 1 # y\n", "f", "c");
  REQUIRE(all.has_value());
  CHECK(all->front().text == "[w]\n" + texts + "max_qos = 1\n");
}
