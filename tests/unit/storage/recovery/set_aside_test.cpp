#include "storage/recovery/set_aside.hpp"

#include "storage/recovery/diverged.hpp"
#include "tests/unit/storage/recovery/history.hpp"
#include "tests/unit/storage/store/memory_store.hpp"
#include "tests/unit/storage/store/samples.hpp"

#include <string>
#include <vector>

#include <doctest/doctest.h>

using namespace tandemq;
using namespace tandemq::tests;

namespace {

// Appends a retained message of `publisher`, whose topic is its payload too.
void add_retained(std::vector<Mutation>& record, std::uint64_t id, const std::string& topic,
                  const std::string& publisher) {
  Message message = *in_history::stored(id, topic, topic).message;
  message.retain = true;
  message.publisher = publisher;
  record.emplace_back(MessageStored{std::make_shared<const Message>(message)});
  record.emplace_back(RetainedSet{message.id});
}

std::vector<std::string> replayed_topics(const std::string& path) {
  ReplayReader reader;
  REQUIRE(reader.open(path, 0));
  std::vector<std::string> topics;
  while (!reader.at_end()) {
    const auto replayed = reader.next();
    REQUIRE(replayed);
    topics.push_back(replayed->message.topic);
  }
  return topics;
}

}  // namespace

TEST_CASE("a retained will is neither counted nor replayed, whichever version has written it") {
  for (const bool is_marked : {false, true}) {
    for (const bool has_state : {false, true}) {
      CAPTURE(is_marked);
      CAPTURE(has_state);
      const TempDirectory directory;
      MemoryStore store;
      RecordedHistory history(store);
      history.record({TermStart{{1, 0}, 1}});
      std::vector<Mutation> record;
      add_retained(record, 1, "before", "pump");
      record.emplace_back(WillCleared{"pump"});
      add_retained(record, 2, "will", (is_marked ? std::string(kWillOf) : "") + "pump");
      add_retained(record, 3, "after", "pump");
      record.emplace_back(WillCleared{"fan"});
      add_retained(record, 4, "other", "pump");
      history.record(record);
      const auto path = export_diverged(store, 2, history.position, directory.path());
      REQUIRE(path);
      REQUIRE(set_aside(*path, {.state = has_state ? &history.state : nullptr, .store = &store}));
      CHECK(replayed_topics(*path) == std::vector<std::string>{"before", "after", "other"});
      CHECK(read_note(*path).messages == 3);
      CHECK(read_note(*path).needs_review == !is_marked);
    }
  }
}

TEST_CASE("a tail needs a person if it leaves a QoS 2 packet id with a subscriber") {
  constexpr SessionId kReader = in_history::kAnn;
  for (unsigned variant = 0; variant < 64; ++variant) {
    CAPTURE(variant);
    const unsigned steps = variant % 4;  // Queued, sent, past PUBREC, or complete.
    const bool is_qos2 = (variant & 4U) != 0;
    const bool is_sent_at_once = (variant & 8U) != 0 && steps > 0;
    const bool is_in_tail = (variant & 16U) != 0;
    const bool is_visible = (variant & 32U) != 0;
    const TempDirectory directory;
    MemoryStore store;
    RecordedHistory history(store);
    history.record({TermStart{{1, 0}, 1}, SessionOpened{kReader, "ann", {}, 100, {}, true}});
    Message will = *in_history::stored(1, "t", "dead").message;  // A will alone is no problem.
    will.publisher = std::string(kWillOf) + "pump";
    Queued delivery = in_history::queued(kReader, 0, 1);
    delivery.qos = is_qos2 ? mqtt::QoS::exactly_once : mqtt::QoS::at_least_once;
    if (is_sent_at_once) delivery.packet_id = 7;
    history.record({MessageStored{std::make_shared<const Message>(will)}, delivery});
    if (steps > 0 && !is_sent_at_once) history.record({Sent{kReader, 7}});
    if (steps > 1 && is_qos2) history.record({Released{kReader, 7}});
    if (steps > 2) history.record({Acknowledged{kReader, 7}});
    history.record({WillCleared{"fan"}});

    const Lsn from = is_in_tail ? 2 : history.position.lsn;
    const auto path = export_diverged(store, from, history.position, directory.path());
    REQUIRE(path);
    REQUIRE(set_aside(
        *path, {.may_be_acknowledged = is_visible, .state = &history.state, .store = &store}));
    const bool is_held = is_visible && is_in_tail && is_qos2 && (steps == 1 || steps == 2);
    CHECK(read_note(*path).needs_review == is_held);
    if (is_held) CHECK(read_note(*path).status == SetAsideNote::Status::open);
  }
}
