#include "tests/unit/storage/state/mutations.hpp"

#include <initializer_list>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

using namespace tandemq;
using tests::kAnn;
using tests::kBob;
using tests::opened;
using tests::queued;
using tests::RandomSteps;
using tests::SeededRandom;
using tests::stored;
using tests::will_of;

namespace {

constexpr auto kNobody = static_cast<SessionId>(9);

// Ann has sent (1), released (2) and queued (sequence 2) deliveries, Bob has an empty queue.
State sample() {
  State state;
  for (const Mutation& mutation : std::initializer_list<Mutation>{
           opened(kAnn, "ann"), opened(kBob, "bob"), stored(1, "t"), queued(kAnn, 1, 0, 1),
           queued(kAnn, 1, 1, 2), queued(kAnn, 1, 2), Released{kAnn, 2}, IncomingAccepted{kAnn, 5},
           will_of("ann"), TermStart{{3, 7}, 1}, SiteMessageAccepted{7, 7, {}, 0}})
    state.apply(mutation);
  return state;
}

Queued of_qos(Queued queue, mqtt::QoS qos) {
  queue.qos = qos;
  return queue;
}

struct Row {
  Mutation mutation;
  std::string_view error;
};

}  // namespace

TEST_CASE("what does not fit is told, of each kind of mutation") {
  SessionOpened zero = opened(SessionId::none, "new");
  SessionOpened far = opened(static_cast<SessionId>(kSessionSlotsMax + 1), "new");
  for (const Row& row : std::initializer_list<Row>{
           {zero, "its session id is not valid"},
           {far, "its session id is not valid"},
           {opened(kAnn, "new"), "its session id is in use"},
           {opened(kNobody, "bob"), "its client already has a session"},
           {SessionResumed{kNobody, "", 1, {}}, "its session is missing"},
           {SessionSuspended{kNobody, 1, {}}, "its session is missing"},
           {SessionEnded{kNobody}, "its session is missing"},
           {SessionEnded{static_cast<SessionId>(0xFFFFFFFF)}, "its session is missing"},
           {Subscribed{kNobody, "t", 0, 0}, "its session is missing"},
           {Subscribed{kAnn, "t", 3, 0}, "its options are not valid"},
           {Subscribed{kAnn, "$share/g", 0, 0}, "its filter or identifier is not valid"},
           {Subscribed{kAnn, "t", 0, kVariableU32Max + 1}, "its filter or identifier is not valid"},
           {stored(2, std::string(65'536, 't')), "its topic is not valid"},
           {WillSet{"c", "", 0, {}, stored(0, "").message}, "its topic or client id is not valid"},
           {BridgeSet{std::string(kSiteKey), ""}, "its name is not valid"},
           {Unsubscribed{kNobody, "t"}, "its session is missing"},
           {RetainedProgress{kAnn, "never/subscribed", "", false}, "its subscription is missing"},
           {stored(1, "t"), "a later message already exists"},
           {queued(kNobody, 1, 3), "its session is missing"},
           {queued(kAnn, 2, 3), "its message is missing"},
           {queued(kAnn, 1, 2), "a later delivery already exists"},
           {queued(kAnn, 1, 3, 7), "earlier deliveries are still queued"},
           {of_qos(queued(kBob, 1, 0, 7), mqtt::QoS::at_most_once), "QoS 0 has no packet id"},
           {Sent{kNobody, 1}, "its session is missing"},
           {Sent{kBob, 1}, "its delivery is missing"},
           {Sent{kAnn, 0}, "its packet id does not match its QoS"},
           {Sent{kAnn, 1}, "its packet id is in use"},
           {Released{kNobody, 1}, "its session is missing"},
           {Released{kAnn, 3}, "its delivery is missing"},
           {Released{kAnn, 2}, "its delivery is missing"},
           {Acknowledged{kNobody, 1}, "its session is missing"},
           {Acknowledged{kAnn, 3}, "its delivery is missing"},
           {Discarded{kNobody, 0}, "its session is missing"},
           {Discarded{kAnn, 3}, "its delivery is missing"},
           {IncomingAccepted{kNobody, 1}, "its session is missing"},
           {IncomingReleased{kNobody, 5}, "its session is missing"},
           {IncomingReleased{kAnn, 6}, "its packet id is not in use"},
           {RetainedSet{MessageId{2}}, "its message is missing"},
           {WillScheduled{"bob", {}}, "its will is missing"},
           {TermStart{{3, 7}, 2}, "a later term has already begun"},
           {TermStart{{3, 6}, 2}, "a later term has already begun"},
           {TermStart{{2, 8}, 2}, "a later term has already begun"},
           {SiteMessageAccepted{7, 7, {}, 0}, "it is a duplicate"},
           {SiteMessageAccepted{8, 8, {}, 1}, "its blocks are missing"}}) {
    INFO("mutation ", row.mutation.index());
    CHECK(sample().validation_error(row.mutation) == row.error);
  }
}

TEST_CASE("a valid mutation of each kind passes validation and can be applied") {
  for (const Mutation& mutation :
       std::initializer_list<Mutation>{opened(kNobody, "new"),
                                       SessionResumed{kAnn, "u", 1, {}},
                                       SessionSuspended{kAnn, 1, {}},
                                       SessionEnded{kAnn},
                                       Subscribed{kAnn, "t", 2, 7},
                                       Unsubscribed{kAnn, "t"},
                                       Unsubscribed{kAnn, "never subscribed"},
                                       queued(kAnn, 1, 3),
                                       queued(kAnn, 1, 30),
                                       queued(kBob, 1, 0, 1),
                                       of_qos(queued(kBob, 1, 0), mqtt::QoS::at_most_once),
                                       Sent{kAnn, 3},
                                       Released{kAnn, 1},
                                       Acknowledged{kAnn, 1},
                                       Acknowledged{kAnn, 2},
                                       Discarded{kAnn, 0},
                                       Discarded{kAnn, 1},
                                       Discarded{kAnn, 2},
                                       IncomingAccepted{kAnn, 6},
                                       IncomingReleased{kAnn, 5},
                                       RetainedSet{MessageId{1}},
                                       RetainedCleared{"nothing"},
                                       will_of("bob"),
                                       WillScheduled{"ann", Instant{3}},
                                       WillCleared{"ann"},
                                       WillCleared{"nobody"},
                                       TermStart{{3, 8}, 2},
                                       TermStart{{4, 1}, 2},
                                       SiteMessageAccepted{7, 8, {}, 0}}) {
    INFO("mutation ", mutation.index());
    State state = sample();
    CHECK(state.validation_error(mutation).empty());
    state.apply(mutation);
    CHECK(state.check().empty());
  }
  State state = sample();
  CHECK(state.validation_error(stored(2, "t")).empty());
  CHECK(state.validation_error(stored(200, "t")).empty());
}

TEST_CASE("a packet id in flight speaks against another delivery with it") {
  State state = sample();
  state.apply(Sent{kAnn, 3});
  CHECK(state.validation_error(queued(kAnn, 1, 3, 3)) == "its packet id is in use");
  CHECK(state.validation_error(queued(kAnn, 1, 3, 4)).empty());
}

TEST_CASE("QoS 0 that waits is sent without a packet id only") {
  State state = sample();
  state.apply(of_qos(queued(kBob, 1, 0), mqtt::QoS::at_most_once));
  CHECK(state.validation_error(Sent{kBob, 1}) == "its packet id does not match its QoS");
  CHECK(state.validation_error(Sent{kBob, 0}).empty());
  state.apply(Sent{kBob, 0});
  CHECK(state.check().empty());
}

TEST_CASE("a topic cannot be given a message whose body is on disk only") {
  State state = sample();
  (void)state.collect_changes({});
  state.tables_written();
  state.keep_bodies_within(0);
  CHECK(state.validation_error(RetainedSet{MessageId{1}}) == "its message is missing");
  CHECK(state.validation_error(queued(kBob, 1, 0)).empty());
}

TEST_CASE("every mutation of an intact log passes validation") {
  for (std::uint32_t seed = 1; seed <= 20; ++seed) {
    INFO("seed ", seed);
    State state;
    RandomSteps steps(seed, false);
    for (int i = 0; i < 300; ++i) {
      for (const Mutation& mutation : steps.next(state)) {
        const std::string_view error = state.validation_error(mutation);
        CHECK_MESSAGE(error.empty(), error);
        state.apply(mutation);
      }
    }
  }
}

// Behind a hole in the log: what refers to what the hole held is passed over, and the rest leaves a
// State that is whole but for messages nobody waits for.
TEST_CASE("in a log with gaps, each mutation that passes validation can be applied") {
  std::size_t passed_over = 0;
  for (std::uint32_t seed = 1; seed <= 60; ++seed) {
    INFO("seed ", seed);
    State whole;
    State behind;
    RandomSteps steps(seed, false);
    SeededRandom random(seed + 1'000);
    for (int i = 0; i < 300; ++i) {
      const bool hole = random.once_in(20);
      for (const Mutation& mutation : steps.next(whole)) {
        whole.apply(mutation);
        if (hole) continue;
        if (behind.validation_error(mutation).empty()) {
          behind.apply(mutation);
        } else {
          ++passed_over;
        }
      }
    }
    behind.finish_restore();
    const auto broken = behind.check();
    CHECK_MESSAGE(broken.empty(), (broken.empty() ? "" : broken[0]));
  }
  CHECK(passed_over > 100);
}
