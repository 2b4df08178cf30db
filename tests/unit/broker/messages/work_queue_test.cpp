#include "broker/messages/work_queue.hpp"

#include "broker/messages/fetch.hpp"
#include "tests/unit/broker/fixture.hpp"

#include <string>
#include <vector>

using namespace tandemq;
using mqtt::PropertyId;
using Lines = std::vector<std::string>;

namespace {

constexpr std::uint32_t kKeptS = 100'000;

mqtt::Connect windowed(std::string_view client_id, std::uint32_t window,
                       std::uint32_t expiry_s = kKeptS) {
  return with(v5(client_id, expiry_s), PropertyId::receive_maximum, window);
}

Client& start_worker(Fixture& fixture, mqtt::Connect connect, int qos = 1) {
  Client& worker = fixture.join(std::move(connect));
  worker.subscribe("$share/g/t", qos);
  fixture.advance(0ms);
  return worker;
}

// Publishes the payloads 1 to `count` in one batch.
void publish_jobs(Fixture& fixture, int count, std::string_view topic = "t", int qos = 1) {
  Client& publisher = fixture.join(v5("publisher"));
  fixture.batch([&] {
    for (int i = 1; i <= count; ++i)
      publisher.send(message(topic, std::to_string(i), qos, static_cast<std::uint16_t>(i)));
  });
}

// Acknowledges QoS 1 messages until no more arrive, and returns their payloads.
Lines finish_jobs(Client& worker) {
  Lines payloads;
  for (auto packets = worker.drain(); !packets.empty(); packets = worker.drain())
    for (const mqtt::Packet& packet : packets) {
      payloads.push_back(std::get<mqtt::Publish>(packet).payload);
      worker.acknowledge(std::get<mqtt::Publish>(packet));
    }
  return payloads;
}

Lines job_range(int first, int last) {
  Lines payloads;
  for (int i = first; i <= last; ++i) payloads.push_back(std::to_string(i));
  return payloads;
}

// Leaves jobs 1 to `count` with three offline members, with their bodies on disk only.
void leave_jobs_on_disk(Fixture& fixture, int count) {
  for (const char* name : {"a", "b", "c"}) start_worker(fixture, v5(name, kKeptS)).lose();
  publish_jobs(fixture, count);
  for (int i = 0; i < 3; ++i) {
    fixture.advance(2s);
    fixture.settle();
  }
  REQUIRE(fixture.state().body_bytes() == 0);
}

Config without_cache() {
  Config config = quiet();
  config.memory.message_cache_bytes = 1;
  return config;
}

}  // namespace

TEST_CASE("the window of a clean member goes back to a queue that has filled up since") {
  Config config = quiet();
  config.limits.max_queued_messages = 3;
  Fixture fixture(config);
  Client& slow = start_worker(fixture, windowed("slow", 1));
  publish_jobs(fixture, 4);
  Client& clean = start_worker(fixture, windowed("clean", 2, 0));
  REQUIRE(clean.drain().size() == 2);
  Client& publisher = fixture.join(v5("later"));
  for (int i = 0; i < 2; ++i) publisher.publish("t", "more", 1);
  const std::uint64_t held = fixture.state().queued_count() + fixture.state().inflight_count();
  const std::uint64_t waiting = fixture.state().find_session("clean")->outgoing.queued_count();
  clean.lose();
  CHECK(finish_jobs(slow).size() >= held - waiting);
  CHECK(fixture.drops(DropReason::session_ended) <= waiting);
}

TEST_CASE("a fast member does all jobs except those in the window of a slow one") {
  Fixture fixture;
  Client& slow = start_worker(fixture, windowed("slow", 2));
  Client& fast = start_worker(fixture, windowed("fast", 2));
  publish_jobs(fixture, 10);
  CHECK(finish_jobs(fast) == Lines{"2", "4", "6", "8", "10", "5", "7", "9"});
  CHECK(finish_jobs(slow) == Lines{"1", "3"});
  CHECK(fixture.state().message_count() == 0);
}

TEST_CASE("a new member takes a backlog on disk in the order of publication") {
  Fixture fixture(without_cache());
  leave_jobs_on_disk(fixture, 60);
  std::uint32_t expiry_s = kKeptS;
  SUBCASE("with a persistent session") {}
  SUBCASE("with a clean session") {
    expiry_s = 0;
  }
  SUBCASE("after a restart") {
    fixture.restart();
  }
  CHECK(finish_jobs(start_worker(fixture, windowed("new", 1, expiry_s))) == job_range(1, 60));
  CHECK(fixture.state().message_count() == 0);
}

TEST_CASE("a job that cannot be read stays with its member, is reported and is tried again") {
  Fixture fixture(without_cache());
  leave_jobs_on_disk(fixture, 3);
  fixture.reads_bodies = false;
  Client& worker = start_worker(fixture, windowed("new", 1, 0));
  const auto request = fixture.primary().take_body_request();
  REQUIRE(request);
  fixture.primary().bodies_read(request->number, {}, request->ids, fixture.now);
  CHECK_FALSE(fixture.primary().take_body_request());
  CHECK(next_fetch_retry(fixture.context()) == fixture.now + 100ms);
  CHECK(fixture.context().telemetry.notes.problems.is_open(ProblemKind::unreadable_message, "new"));
  fixture.reads_bodies = true;
  fixture.advance(100ms);
  CHECK(finish_jobs(worker) == job_range(1, 3));
}

TEST_CASE("a QoS 2 job is sent to another member only when its move is committed") {
  Fixture fixture;
  start_worker(fixture, v5("away", kKeptS), 2).lose();
  publish_jobs(fixture, 1, "t", 2);
  Client& worker = fixture.join(v5("clean"));
  worker.subscribe("$share/g/t", 2);
  fixture.holds_commits = true;
  fixture.advance(0ms);
  CHECK(worker.next().empty());
  fixture.commit();
  CHECK(worker.next() == "t 1 q2 #1");
  fixture.holds_commits = false;
  fixture.restart();
  CHECK(fixture.join(v5("away", kKeptS)).next().empty());
}

TEST_CASE("a job has the QoS and the identifier of the member that takes it") {
  Fixture fixture;
  start_worker(fixture, v5("away", kKeptS), 1).lose();
  publish_jobs(fixture, 1, "t", 2);
  Client& worker = fixture.join(v5("worker"));
  worker.subscribe(entry("$share/g/t", 2), 7);
  fixture.advance(0ms);
  CHECK(worker.next() == "t 1 q2 #1 ids=7");
}

TEST_CASE("a backlog of QoS 0 is taken no faster than the member reads it") {
  Config config = quiet();
  config.mqtt.queue_qos0 = true;
  config.limits.outbox_bytes = 1'000;
  Fixture fixture(config);
  start_worker(fixture, v5("away", kKeptS), 0).lose();
  publish_jobs(fixture, 50, "t", 0);
  Client& worker = fixture.join(v5("worker"));
  worker.answers_asked = false;
  worker.subscribe("$share/g/t", 0);
  fixture.advance(0ms);
  const std::size_t first_page = worker.all().size();
  CHECK(first_page < 30);
  worker.answers_asked = true;
  worker.taken();
  CHECK(first_page + worker.all().size() == 50);
}

TEST_CASE("a sink takes jobs only as far as its outbox allows") {
  Config config = quiet();
  config.limits.outbox_bytes = 1'000;
  Fixture fixture(config);
  start_worker(fixture, v5("away", kKeptS)).lose();
  publish_jobs(fixture, 300);
  Client& sink = fixture.join_trusted(v5("$sink/s", kKeptS));
  sink.subscribe("$share/g/t", 1);
  fixture.advance(0ms);
  const Outgoing& queue = fixture.state().find_session("$sink/s")->outgoing;
  CHECK(queue.size() == 100);
  CHECK(queue.queued_count() == 0);
  CHECK(finish_jobs(sink) == job_range(1, 300));
}

TEST_CASE("a member of two groups takes from them in turn") {
  Fixture fixture;
  Client& away = start_worker(fixture, v5("away", kKeptS));
  away.subscribe("$share/h/u", 1);
  away.lose();
  publish_jobs(fixture, 3, "t");
  publish_jobs(fixture, 3, "u");
  Client& worker = fixture.join(windowed("worker", 1));
  worker.subscribe("$share/g/t", 1);
  worker.subscribe("$share/h/u", 1);
  fixture.advance(0ms);
  CHECK(finish_jobs(worker) == Lines{"1", "1", "2", "2", "3", "3"});
}

TEST_CASE("a member takes the jobs that new access rules allow it to read") {
  const auto ruled = [](const char* rules) {
    return Policy{Anonymous::everywhere, {}, std::make_shared<const Acl>(*Acl::parse(rules))};
  };
  Fixture fixture(quiet(), ruled("topic readwrite #\npattern deny %c\n"));
  Client& away = fixture.join(v5("away", kKeptS));
  away.subscribe("$share/g/+", 1);
  away.lose();
  publish_jobs(fixture, 2, "worker");
  Client& worker = fixture.join(v5("worker"));
  worker.subscribe("$share/g/+", 1);
  fixture.advance(5s);
  CHECK(worker.next().empty());
  fixture.primary().broker().reload(quiet(),
                                    std::make_shared<const Access>(ruled("topic readwrite #\n")),
                                    fixture.now, fixture.primary().effects());
  fixture.advance(0ms);
  CHECK(finish_jobs(worker) == job_range(1, 2));
}

TEST_CASE("a job behind much other traffic is found in pages") {
  Config config = quiet();
  config.limits.max_queued_messages = 10'000;
  Fixture fixture(config);
  Client& away = start_worker(fixture, v5("away", kKeptS));
  away.subscribe("own", 1);
  away.lose();
  publish_jobs(fixture, 2'000, "own");
  publish_jobs(fixture, 1);
  fixture.restart();  // The index no longer knows where the job is.
  Client& worker = fixture.join(v5("worker"));
  worker.subscribe("$share/g/t", 1);
  Step step(fixture.context(), fixture.now, fixture.primary().effects());
  CHECK(take_work(step, *step.connection_of("worker")) == 0U);
  CHECK(step.members_checked < 1'000);
  fixture.advance(0ms);
  CHECK(finish_jobs(worker) == Lines{"1"});
}

TEST_CASE("taking a job costs a few checks") {
  constexpr std::size_t kJobs = 300;
  Config config = quiet();
  config.limits.max_inflight = 1'000;
  Fixture fixture(config);
  int holders = 100;
  std::size_t second_size = 1;  // The payload bytes of every second hundred of the jobs.
  SUBCASE("from many members") {}
  SUBCASE("behind many jobs that are too large") {
    holders = 2;
    second_size = 100;
  }
  for (int i = 0; i < holders; ++i) start_worker(fixture, v5(std::to_string(i), kKeptS)).lose();
  Client& publisher = fixture.join(v5("publisher"));
  fixture.batch([&] {
    for (std::size_t i = 0; i < 2 * kJobs; ++i)
      publisher.send(message("t", std::string(i / 100 % 2 == 0 ? 1 : second_size, 'x'), 1, 1));
  });
  fixture.join(with(v5("worker"), PropertyId::maximum_packet_size, 60U)).subscribe("$share/g/t", 1);
  Step step(fixture.context(), fixture.now, fixture.primary().effects());
  Connection& connection = *step.connection_of("worker");
  while (can_take_work(fixture.context(), connection)) take_work(step, connection);
  fixture.settle();
  CHECK(connection.outstanding == (second_size == 1 ? 2 * kJobs : kJobs));
  CHECK(step.members_checked < 10U * connection.outstanding);
}

TEST_CASE("the index forgets the members that have left, and the groups that have ended") {
  Fixture fixture;
  const WorkQueues& index = fixture.context().routing.work;
  Client& holder = start_worker(fixture, windowed("holder", 1, 0));
  publish_jobs(fixture, 3);
  Client& refuser = start_worker(fixture, v5("refuser"), 0);
  CHECK(index.refused.size() == 1);
  refuser.unsubscribe("$share/g/t");
  holder.lose();
  CHECK(index.groups.empty());
  CHECK(index.takers.empty());
  CHECK(index.refused.empty());
}
