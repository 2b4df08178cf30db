#include "tests/unit/replication/sample_frames.hpp"

namespace tandemq::tests {
namespace {

ClientEndpoints sample_clients() {
  ClientEndpoints clients;
  clients.begins = true;
  FourTuple v4;
  v4.ours = {{false, {192, 0, 2, 10}}, 1'883};
  v4.theirs = {{false, {192, 0, 2, 3}}, 40'001};
  FourTuple v6;
  v6.ours = {{true, {0x20, 1, 0xD, 0xB8, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1}}, 8'883};
  v6.theirs = {{true, {0x20, 1, 0xD, 0xB8, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 2}}, 40'002};
  clients.opened = {{1, v4}, {1ULL << 56U, v6}};
  clients.closed = {3, 300};
  return clients;
}

}  // namespace

std::vector<Frame> sample_frames() {
  const Position end{{7, 0xA1}, 70'000, 0xC0FFEE};
  Hello hello;
  hello.feature_level = 3;
  hello.incarnation = 0x1122334455667788;
  hello.boot_id = "3b6f0f9c-boot";
  hello.is_primary = true;
  hello.outdated = true;
  hello.led_paired = true;
  hello.term_seen = {9, 0xB2};
  hello.end = end;
  hello.tables_at = 69'000;
  hello.wants_snapshot = true;
  hello.snapshot = SnapshotProgress{5, Table::queue, std::string("\0\0\0\7key", 7), 1'234};
  hello.history = {{{1, 0xA1}, 1}, {{4, 0xB2}, 200}, {{7, 0xA1}, 65'000}};
  hello.acknowledged = 7;
  const Term term{8, 0xB2};
  return {
      hello,
      Welcome{2, term, Welcome::Method::cut, 65'536, end, 69'999},
      Refused{Refused::Why::superseded, term, end, "a newer primary is known"},
      Records{70'001, 70'000, true, {"one", std::string(300, 'r'), "three"}},
      Durable{70'003, 70'002, 70'001, 70'011},
      Ping{70'004, true, 70'012},
      SnapshotBegin{6, end, 1'000'000, 1ULL << 33U, true},
      SnapshotRows{Table::retained, {{"a/b", "value"}, {"a/c", std::string(200, 'v')}}},
      SnapshotTaken{128},
      SnapshotEnd{1'000'001, 0xFEDCBA9876543210},
      StateDigest{70'005, 100, 200, 0x0123456789ABCDEF},
      Differs{70'005, "sessions 100 to 200"},
      Outdated{term, 70'006},
      NodeInfo{1'700'000'000'123, NodeInfo::Address::here, "1.2.3"},
      HandOver{HandOver::Kind::offered, end, "why not"},
      sample_clients(),
      KnownLogins{true, std::string(32, 's'), std::string(48, 'd')},
      Readiness{{"its disk is full", Blocker::Kind::disk},
                {{"auth.acl_file", "12345678"}, {"limits.accept_rate", ""}},
                1'700'000'000'123,
                NodeRules{FailoverPolicy::gateway, 500, 2'000, true, false},
                "192.0.2.1/24",
                {{"$sink/kafka", "no topic"}}},
      Report{Report::Kind::visits, std::string(200, 'v')},
      BridgeProbes{7, 6, {{"west", "mqtts://w", "TLS", false, "its certificate is refused"}}},
      CommandPart{8, CommandPart::Kind::last, R"({"command":"clients"})"},
      WitnessRequest{WitnessRequest::Kind::swap, 0xFEDCBA9876543210, R"({"format":1})"},
      WitnessResponse{WitnessResponse::Kind::conflict, 7, R"({"format":1})", "its disk is slow"},
  };
}

std::string bytes_of(const Frame& frame) {
  std::string bytes;
  Writer writer(bytes);
  write_frame(writer, frame);
  return bytes;
}

}  // namespace tandemq::tests
