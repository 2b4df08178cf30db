// Makes each shared subscription a work queue: a member with a free window and an empty queue takes
// the oldest unsent message of its group that it may receive from the queue of another member.
//
// WorkQueues is the index that finds such a message without a search through all members. It is not
// logged, and is rebuilt from the State when the first member of a group connects. Owned by
// BrokerContext; core thread.
#pragma once

#include "base/ids.hpp"
#include "base/time.hpp"
#include "storage/journal/mutation.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string_view>
#include <tuple>
#include <unordered_map>
#include <utility>
#include <vector>

namespace tandemq {

class Step;
struct BrokerContext;
struct Connection;

struct WorkQueues {
  // The time of publication, the id (if the message is logged) and the sequence of a delivery.
  using Age = std::tuple<Instant, MessageId, std::uint64_t>;
  // A position in the queue of a member.
  struct Cursor {
    std::uint64_t next = 0;  // The sequence at which the search continues.
    Age age;                 // The age of the delivery that was found last.
  };
  // The member that got the last message of a slot, and the time of that. See choose_sticky().
  struct Pin {
    SessionId member = SessionId::none;
    Instant at;
  };
  struct Group {
    std::uint32_t turn = 0;                      // The round-robin position, see choose_member().
    bool is_indexed = false;                     // Whether `holders` is complete.
    std::map<SessionId, Cursor> holders;         // The members that may have unsent messages.
    std::set<std::pair<Age, SessionId>> by_age;  // The same members, oldest message first.
    std::set<SessionId> idle;                    // The members that have found nothing to take.
    std::vector<Pin> pins;                       // By slot; empty until the first sticky choice.
  };
  // A member that may find something to take.
  struct Taker {
    std::set<std::uint64_t> groups;  // Never empty.
    std::uint64_t turn = 0;          // The lowest key of the group that is served next.
  };

  std::unordered_map<std::uint64_t, Group> groups;  // By key.
  std::unordered_map<SessionId, Taker> takers;
  // The positions behind the messages that a taker must not receive, by group, holder and taker.
  std::map<std::tuple<std::uint64_t, SessionId, ConnectionId>, Cursor> refused;
};

// Updates the index for a mutation that is about to be applied.
void track_work(BrokerContext& context, const Mutation& mutation);
// Lets a connected member of "$share/GROUP/FILTER" look for work, from the next tick on. Call it
// when the member has connected or subscribed.
void seek_work(BrokerContext& context, SessionId member, std::string_view filter);
// Lets all members look for work again, because their permissions or windows may have changed.
void seek_all_work(BrokerContext& context);

// Returns whether the client has a free window, and one of its groups may have work for it.
bool can_take_work(const BrokerContext& context, const Connection& connection);
// Sends the client one message from the queue of another member, or continues the search for one.
// Returns the bytes sent, or nothing if it must wait for an acknowledgement. Adds the cost of the
// search to Step::members_checked. Requires can_take_work().
std::optional<std::size_t> take_work(Step& step, Connection& connection);

}  // namespace tandemq
