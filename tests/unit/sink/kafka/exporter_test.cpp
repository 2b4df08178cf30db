#include "sink/kafka/exporter.hpp"

#include <algorithm>
#include <deque>
#include <numeric>
#include <random>

#include <doctest/doctest.h>

using namespace tandemq;
using kafka::Exporter;
using Kind = kafka::TransactionResult::Kind;
using Ids = std::vector<std::int64_t>;

namespace {

std::vector<SinkMessage> messages(const Ids& ids, bool qos0 = false) {
  std::vector<SinkMessage> all;
  for (const std::int64_t id : ids) {
    SinkMessage& message = all.emplace_back();
    message.id = id;
    message.arrived_ms = id / 7;
    message.packet_id = qos0 ? std::uint16_t{0} : static_cast<std::uint16_t>(id);
  }
  return all;
}

// An exporter that has its session, its producer and its confirmation.
Exporter ready(const kafka::ExportPosition& position = {}) {
  Exporter exporter(true);
  exporter.on_connected();
  REQUIRE(exporter.poll({}).open);
  exporter.on_opened(position, {});
  REQUIRE(exporter.poll({}).confirm);
  exporter.on_confirmed();
  return exporter;
}

// The brokers of a pair, Kafka, and a sink on each of the two nodes. Every step and every fault can
// happen between any two others, so a sink may also be frozen for a while.
class World {
 public:
  static constexpr std::int64_t kMessages = 3'000;
  static constexpr std::size_t kWindow = 200;

  World(std::uint32_t seed, bool exactly_once) : random_(seed), exactly_once_(exactly_once) {
    for (std::int64_t id = 1; id <= kMessages; ++id) queue_.push_back(id);
    for (Sink& sink : sinks_) restart(sink);
  }

  static bool is_poison(std::int64_t id) { return id % 701 == 0; }

  void run() {
    for (int step = 0; step < 200'000 && !queue_.empty(); ++step) {
      now_ += 5ms;
      if (one_in(40)) frozen_ = random_() % 4;
      if (const std::size_t side = random_() % 2; side != frozen_) advance(sinks_[side]);
      if (one_in(150)) restart(sinks_[random_() % 2]);
      if (one_in(150)) fail_over();
    }
  }

  Ids written;
  Ids kept;

 private:
  struct Sink {
    std::optional<Exporter> exporter;
    int connection = 0;  // 0 while it knows that it has none.
    int epoch = 0;
    bool opens = false;
    std::optional<kafka::Transaction> writes;
    std::deque<std::int64_t> outbox;  // Acknowledgements; 0 asks for a confirmation.
    std::deque<std::int64_t> inbox;   // Messages; 0 is a confirmation.
  };

  bool one_in(unsigned count) { return random_() % count == 0; }

  void restart(Sink& sink) {
    sink.exporter.emplace(exactly_once_);
    sink.connection = 0;
    sink.opens = false;
    sink.writes.reset();
  }

  void fail_over() {
    primary_ = 1 - primary_;
    ++connection_;
  }

  void advance(Sink& sink) {
    const auto choice = random_() % 4;
    if (choice == 0) run_job(sink);
    if (choice == 1) run_broker(sink);
    if (choice == 2 && sink.connection != 0) read(sink);
    Exporter::Actions actions = sink.exporter->poll(now_);
    sink.outbox.insert(sink.outbox.end(), actions.acknowledge.begin(), actions.acknowledge.end());
    if (actions.confirm) sink.outbox.push_back(0);
    sink.opens = sink.opens || actions.open;
    if (actions.write) sink.writes = std::move(actions.write);
  }

  void read(Sink& sink) {
    for (auto count = random_() % 100; count > 0 && !sink.inbox.empty(); --count) {
      const std::int64_t id = sink.inbox.front();
      sink.inbox.pop_front();
      id == 0 ? sink.exporter->on_confirmed() : sink.exporter->on_messages(messages({id}));
    }
    if (sink.connection == connection_ || !one_in(8)) return;  // It notices a loss late.
    sink.connection = 0;
    sink.exporter->on_disconnected();
  }

  void run_broker(Sink& sink) {
    if (sink.connection == 0 && &sink == &sinks_[primary_]) {
      sink.connection = ++connection_;
      sink.inbox = sink.outbox = {};
      sink.exporter->on_connected();
      sent_ = 0;
    }
    if (sink.connection != connection_) return;
    for (auto count = random_() % 150; count > 0 && !sink.outbox.empty(); --count) {
      if (sink.outbox.front() == 0) {
        sink.inbox.push_back(0);
      } else {
        REQUIRE(sink.outbox.front() == queue_.front());
        queue_.pop_front();
        --sent_;
      }
      sink.outbox.pop_front();
    }
    while (sent_ < std::min(kWindow, queue_.size())) sink.inbox.push_back(queue_[sent_++]);
  }

  void run_job(Sink& sink) {
    if (std::exchange(sink.opens, false)) {
      sink.epoch = ++epoch_;
      if (one_in(10)) return sink.exporter->on_opened(failure("away"), now_);
      sink.exporter->on_opened(kafka::decode_position(position_).value(), now_);
    } else if (sink.writes) {
      const kafka::TransactionResult result = commit(sink, *sink.writes);
      sink.exporter->on_written(*std::exchange(sink.writes, std::nullopt), result, now_);
    }
  }

  kafka::TransactionResult commit(const Sink& sink, const kafka::Transaction& transaction) {
    if (sink.epoch != epoch_) return {Kind::fenced, "fenced"};
    if (one_in(20)) return {Kind::failed, "not committed", true};
    Ids ids;
    for (std::size_t i = 0; i < transaction.messages.size(); ++i)
      if (!transaction.repeated[i]) ids.push_back(transaction.messages[i].id);
    const bool keeps = !transaction.refusal.empty();
    if (!keeps && std::ranges::any_of(ids, is_poison)) return {Kind::refused, "too large"};
    std::ranges::copy(ids, std::back_inserter(keeps ? kept : written));
    position_ = transaction.position;
    if (one_in(20)) return {Kind::failed, "committed", true};
    return {Kind::committed};
  }

  std::minstd_rand random_;
  const bool exactly_once_;
  Instant now_;
  Sink sinks_[2];
  std::size_t primary_ = 0;
  std::size_t frozen_ = 2;
  int connection_ = 1;
  std::deque<std::int64_t> queue_;  // The unacknowledged messages in the broker.
  std::size_t sent_ = 0;
  int epoch_ = 0;
  std::string position_ = kafka::encode_position({});
};

}  // namespace

TEST_CASE("whatever fails or freezes, each message is committed once and in order") {
  Ids good(World::kMessages);
  std::iota(good.begin(), good.end(), 1);
  std::erase_if(good, World::is_poison);
  for (std::uint32_t seed = 1; seed <= 20; ++seed) {
    CAPTURE(seed);
    World world(seed, true);
    world.run();
    CHECK((world.written == good));
    CHECK(world.kept == Ids{701, 1'402, 2'103, 2'804});
  }
  World without_position(1, false);
  without_position.run();
  CHECK(without_position.written.size() > good.size());
}

TEST_CASE("nothing is written until the broker has confirmed the session after the fencing") {
  Exporter exporter(true);
  exporter.on_messages(messages({1}));
  CHECK_FALSE(exporter.poll({}).open);  // Beside the standby, it would fence the sink that works.
  exporter.on_connected();
  CHECK(exporter.poll({}).open);
  exporter.on_opened(kafka::ExportPosition(), {});
  const Exporter::Actions actions = exporter.poll({});
  CHECK(actions.confirm);
  CHECK_FALSE(actions.write);
  exporter.on_confirmed();
  CHECK(exporter.poll({}).write);
}

TEST_CASE("messages leave the position when the broker has confirmed their acknowledgements") {
  Exporter exporter = ready();
  Instant now;
  const auto write = [&](const Ids& ids) {
    exporter.on_messages(messages(ids));
    kafka::Transaction transaction = exporter.poll(now += 1s).write.value();
    const std::size_t size = kafka::decode_position(transaction.position).value().size();
    exporter.on_written(std::move(transaction), {Kind::committed}, now);
    return size;
  };
  Ids many(300);
  std::iota(many.begin(), many.end(), 1);
  CHECK(write(many) == 300);
  CHECK(exporter.poll(now).confirm);
  CHECK(write({301}) == 301);
  exporter.on_confirmed();
  CHECK(write({302}) == 2);
}

TEST_CASE("an old id is no repeat, unless the position lists it") {
  Exporter exporter = ready({{7, 50}, {14, 100}});
  std::vector<SinkMessage> batch = messages({50, 3, 100});
  batch.back().arrived_ms += 1;  // A node with an empty disk uses the id again.
  exporter.on_messages(std::move(batch));
  CHECK(exporter.poll({}).write.value().repeated == std::vector<bool>{true, false, false});
}

TEST_CASE("messages that come one by one share a transaction") {
  Exporter exporter = ready();
  exporter.on_messages(messages({1}));
  exporter.on_written(exporter.poll({}).write.value(), {Kind::committed}, {});
  exporter.on_messages(messages({2, 3}));
  const Exporter::Actions early = exporter.poll(Instant{1});
  CHECK(early.acknowledge == std::vector<std::uint16_t>{1});
  CHECK_FALSE(early.write);
  CHECK(exporter.poll(early.wake_at).write.value().messages.size() == 2);
}

TEST_CASE("a backlog gets through a network that is too slow for a full batch") {
  Exporter exporter = ready();
  Ids ids(10'000);
  std::iota(ids.begin(), ids.end(), 1);
  exporter.on_messages(messages(ids));
  Instant now;
  int timeouts = 0;
  for (int step = 0; step < 200; ++step) {
    Exporter::Actions actions = exporter.poll(now += 1s);
    if (actions.open) exporter.on_opened(kafka::ExportPosition(), now);
    if (actions.confirm) exporter.on_confirmed();
    if (!actions.write) continue;
    const Milliseconds needed = 10ms * std::ssize(actions.write->messages);
    now += std::min(needed, Milliseconds(10s));
    timeouts += needed > 10s ? 1 : 0;
    exporter.on_written(std::move(*actions.write), {needed > 10s ? Kind::failed : Kind::committed},
                        now);
  }
  CHECK(exporter.committed_count() == ids.size());
  CHECK(timeouts == 2);
}

TEST_CASE("a message of QoS 0 is sent again only if it cannot be in Kafka, or is reported") {
  for (const bool in_doubt : {false, true}) {
    Exporter exporter = ready();
    exporter.on_messages(messages({-1}, true));
    exporter.on_written(exporter.poll({}).write.value(), {Kind::failed, "why", in_doubt}, {});
    CHECK(exporter.problem() == "why");
    CHECK(exporter.poll({}).incidents.size() == (in_doubt ? 1 : 0));
    CHECK(exporter.on_disconnected() == (in_doubt ? 0 : 1));
  }
}

TEST_CASE("while Kafka is away, the pauses grow and QoS 0 takes bounded memory") {
  Exporter exporter(true);
  exporter.on_connected();
  std::vector<std::int64_t> times;
  for (Instant now; times.size() < 8;) {
    const Exporter::Actions actions = exporter.poll(now);
    if (!actions.open) now = actions.wake_at;
    if (!actions.open) continue;
    times.push_back(now.ms);
    exporter.on_opened(failure("away"), now);
  }
  CHECK(times == Ids{0, 0, 250, 750, 1'750, 3'750, 7'750, 11'750});
  std::vector<SinkMessage> large = messages({1});
  large.front().properties_size = SinkQueue::kHeldBytes;
  exporter.on_messages(std::move(large));
  exporter.on_messages(messages({-1, -2}, true));
  CHECK(exporter.poll({}).incidents.at(0).count == 2);
}

TEST_CASE("a refused time repeats the whole batch, and is a problem only the second time") {
  Exporter exporter = ready();
  exporter.on_messages(messages({1, 2, 3}));
  Instant now;
  for (const bool is_repeat : {false, true}) {
    kafka::Transaction transaction = exporter.poll(now).write.value();
    CHECK(transaction.messages.size() == 3);
    CHECK(transaction.strict_times == is_repeat);
    exporter.on_written(std::move(transaction), {Kind::wrong_time, "the clock"}, now);
    CHECK(exporter.problem().empty() != is_repeat);
    CHECK(exporter.poll(now += 1s).open);
    exporter.on_opened(kafka::ExportPosition(), now);
    CHECK(exporter.poll(now).confirm);
    exporter.on_confirmed();
  }
}
