#include "failover/peer_knowledge.hpp"

#include <doctest/doctest.h>

using namespace tandemq;
using namespace tandemq::failover;

namespace {

constexpr Term kTerm{3, 1};
constexpr Instant kNow{1'000};

Position at(Lsn lsn) {
  return {kTerm, lsn, 0};
}

Hello hello(Lsn end, bool led_paired) {
  Hello hello;
  hello.led_paired = led_paired;
  hello.term_seen = kTerm;
  hello.end = at(end);
  return hello;
}

}  // namespace

TEST_CASE("a peer yields that led last, has less, and gets to know it") {
  PeerKnowledge peer;
  peer.on_hello(hello(90, true), kTerm, at(100), kNow);
  CHECK(peer.end == at(90));
  CHECK(peer.yields);
  CHECK(peer.returns_at.ms == 0);
  peer.on_hello(hello(90, false), kTerm, at(100), kNow);
  CHECK_FALSE(peer.yields);
  peer.on_hello(hello(110, true), kTerm, at(100), kNow);
  CHECK_FALSE(peer.yields);
  CHECK(peer.returns_at == kNow);                             // It leads again.
  peer.on_hello(hello(90, true), Term{2, 1}, at(100), kNow);  // It has seen a newer term.
  CHECK_FALSE(peer.yields);
}

TEST_CASE("the log of a peer counts only while that one does not lead") {
  PeerKnowledge peer;
  peer.on_response(Refused{Refused::Why::not_primary, kTerm, at(50), ""});
  CHECK(peer.end == at(50));
  CHECK(peer.term == kTerm);
  CHECK(peer.tried);
  Hello primary = hello(60, false);
  primary.is_primary = true;
  peer.on_hello(primary, kTerm, at(50), kNow);
  CHECK_FALSE(peer.end);
  peer.on_hello(hello(60, false), kTerm, at(50), kNow);
  peer.may_lead = true;
  peer.on_response(Welcome{});
  CHECK_FALSE(peer.end);
  CHECK_FALSE(peer.may_lead);
}

TEST_CASE("a peer that has welcomed this node is no longer expected to return") {
  PeerKnowledge peer;
  peer.on_hello(hello(100, true), kTerm, at(100), kNow);
  REQUIRE(peer.returns_at == kNow);
  peer.on_response(Welcome{});
  CHECK(peer.returns_at.ms == 0);
}
