#include "storage/journal/acknowledgements.hpp"

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

namespace tandemq {
namespace {

MessageStored message_of(std::string publisher) {
  Message message;
  message.publisher = std::move(publisher);
  return {std::make_shared<const Message>(std::move(message))};
}

MessageStored will_of(const std::string& client_id) {
  return message_of(std::string(kWillOf) + client_id);
}

bool has_acknowledgement(std::vector<Mutation> mutations) {
  return acknowledges({{}, 0, {}, std::move(mutations)});
}

}  // namespace

TEST_CASE("a takeover and the wills that follow it acknowledge nothing") {
  CHECK_FALSE(has_acknowledgement({TermStart{}, SessionSuspended{}, WillScheduled{}}));
  CHECK_FALSE(has_acknowledgement({WillCleared{"pump"}, Discarded{}, will_of("pump"), Queued{},
                                   RetainedSet{}, SessionEnded{}, RetainedCleared{}}));
}

TEST_CASE("a client's message counts, also beside a will") {
  CHECK(has_acknowledgement({message_of("")}));
  CHECK(has_acknowledgement({message_of("pump"), WillCleared{"pump"}}));
  CHECK(has_acknowledgement({WillCleared{"pump"}, message_of("")}));
  CHECK(has_acknowledgement({WillCleared{"pump"}, message_of("pump")}));
  CHECK(has_acknowledgement({WillCleared{"pump"}, will_of("pump"), message_of("pump")}));
}

TEST_CASE("sessions, subscriptions, QoS 2 and the configuration count") {
  for (const Mutation& mutation :
       std::vector<Mutation>{SessionOpened{}, Subscribed{}, Unsubscribed{}, Sent{}, Released{},
                             IncomingReleased{}, BridgeSet{}, ConfigPut{}})
    CHECK(has_acknowledgement({TermStart{}, mutation}));
}

}  // namespace tandemq
