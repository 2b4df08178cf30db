#include "tests/unit/replication/feed_fixture.hpp"

#include <algorithm>
#include <utility>

#include <doctest/doctest.h>

namespace tandemq::tests {

ReplicationConfig feed_config(ReplicationMode mode) {
  ReplicationConfig config;
  config.heartbeat_interval = config.timeout / 4;
  config.listen = "127.0.0.1:1";
  config.peer = "127.0.0.1:2";
  config.mode = mode;
  config.timeout = 2'000ms;
  return config;
}

SampleLog FeedFixture::log_of(Lsn before) {
  SampleLog log;
  log.begin_term({1, 1});
  while (log.end().lsn < before) log.add_idle();
  return log;
}

FeedFixture::FeedFixture(const ReplicationConfig& config, Lsn before)
    : log(log_of(before)), feed(log.state, config, Term{2, 1}, log.end(), false, 500) {
  append(log.begin_term({2, 1}));
}

void FeedFixture::append(std::size_t size) {
  append(log.add_idle(size));
}

void FeedFixture::append(const Record& record) {
  feed.append(record, now);
  feed.local(record.position.lsn, record.position.lsn);
}

void FeedFixture::pass(Milliseconds time) {
  const Instant until = now + time;
  while (feed.next_due() <= until) {
    const Instant due = std::max(now, feed.next_due());
    now = due;
    feed.tick(now);
    REQUIRE_MESSAGE(feed.next_due() > due, "a tick that changes nothing is due again at once");
  }
  now = until;
}

Hello FeedFixture::hello(Lsn lsn) const {
  Hello hello;
  hello.end = log.position(lsn);
  hello.history = log.history(lsn);
  hello.tables_at = lsn;
  hello.term_seen = hello.end.term;
  return hello;
}

void FeedFixture::acknowledge(Lsn received, Lsn written, Lsn flushed) {
  feed.receive(Durable{received, written, flushed}, now);
}

void FeedFixture::pair() {
  connect();
  acknowledge();
  REQUIRE(wanted_change() == QuorumChange::pair);
  feed.confirm_change(now);
  frames();
}

void FeedFixture::answer(FeedResponse::What what) {
  feed.on_response({link, std::move(what)}, now);
}

void FeedFixture::answer_log(Lsn from, Lsn last) {
  answer(LogPiece{from, log.bytes(from, last)});
}

Welcome FeedFixture::welcome() {
  const auto welcomes = frames<Welcome>();
  REQUIRE(welcomes.size() == 1);
  return welcomes.front();
}

FeedRequest FeedFixture::request() {
  const auto requests = feed.take_requests();
  REQUIRE(requests.size() == 1);
  link = requests.front().link;
  return requests.front();
}

}  // namespace tandemq::tests
