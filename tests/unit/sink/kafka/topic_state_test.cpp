#include "sink/kafka/topic_state.hpp"

#include <doctest/doctest.h>

using namespace tandemq;

TEST_CASE("an own topic is reported if it survives fewer failures than an out topic") {
  kafka::Settings settings;
  settings.out = {{"#", "plant"}};
  const kafka::Names names{"north", "position", "refused"};
  for (int out = 1; out <= 5; ++out) {
    for (int own = 1; own <= 5; ++own) {
      const kafka::Topics topics = {{"plant", kafka::TopicState{1, out, out}},
                                    {"position", kafka::TopicState{1, own, 1}}};
      CHECK(describe_few_replicas(topics, settings, names).empty() == (own >= out || own >= 3));
      CHECK(describe_absent_replicas(topics, settings, names).empty() == (own == 1));
    }
  }
}

TEST_CASE("an offset that Kafka assigns again is one loss, and a gap is none") {
  for (const bool has_markers : {false, true}) {
    for (std::int64_t next = 0; next < 15; ++next) {
      kafka::LossWatch watch(has_markers);
      const auto losses = [&](int partition, kafka::OffsetRange range, bool is_committed) {
        kafka::WrittenOffsets offsets;
        offsets[{"plant", partition}] = range;
        return watch.on_written(offsets, is_committed).size();
      };
      CHECK(losses(0, {5, 9}, true) == 0);
      CHECK(losses(0, {11, 20}, false) == 0);  // Kafka may lose these.
      CHECK(losses(0, {-1, 3}, true) == 0);
      CHECK(losses(1, {0, 0}, true) == 0);
      CHECK(losses(0, {next, next}, false) == (next < (has_markers ? 11 : 10) ? 1 : 0));
      CHECK(losses(0, {next + 1, next + 1}, true) == 0);
    }
  }
}
