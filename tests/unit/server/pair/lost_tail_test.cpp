#include "server/pair/lost_tail.hpp"

#include "failover/eligibility.hpp"
#include "storage/recovery/set_aside.hpp"
#include "tests/unit/storage/recovery/history.hpp"
#include "tests/unit/storage/store/memory_store.hpp"
#include "tests/unit/storage/store/samples.hpp"

#include <bitset>
#include <cstdint>

#include <doctest/doctest.h>

namespace tandemq::tests {

TEST_CASE("a standby's tail is no problem only if a crash of its primary explains it") {
  enum Doubt : std::uint8_t {
    other_primary,
    forced,
    known_commit,
    long_tail,
    weak_mode,
    weak_rule,
    other_term,
    trimmed,
    doubt_count,
  };
  for (unsigned variant = 0; variant < 1U << doubt_count; ++variant) {
    const std::bitset<doubt_count> doubts(variant);
    CAPTURE(doubts);
    const TempDirectory directory;
    MemoryStore store;
    RecordedHistory history(store);
    history.record({TermStart{history.position.term, 1}});
    const Lsn fork = history.position.lsn;
    history.record({SessionOpened{SessionId{7}, "pump", {}, 100, {}, true}}, 5'000);
    history.record({SessionOpened{SessionId{8}, "fan", {}, 100, {}, true}},
                   doubts[long_tail] ? 7'000 : 5'100);
    if (doubts[trimmed]) store.trim(fork + 2);
    Config theirs;
    theirs.replication.mode =
        doubts[weak_mode] ? ReplicationMode::written : ReplicationMode::flushed;
    if (doubts[weak_rule]) theirs.acks.emplace_back().level = CommitLevel::written;
    const Position end = history.position;
    const Term followed{end.term.counter - (doubts[other_term] ? 1 : 0), end.term.node};
    REQUIRE(note_following(directory.path(), followed, commit_report(theirs)));
    const std::uint64_t primary = end.term.node + (doubts[other_primary] ? 1 : 0);
    const Term term = failover::next_term(end.term, primary, doubts[forced]);
    const Lsn committed = fork + (doubts[known_commit] ? 1 : 0);

    const LostTail tail{fork, end, committed, term, history.state, store};
    Config ours;  // It may have changed since, and must not matter.
    ours.replication.mode = ReplicationMode::flushed;
    const auto path = set_tail_aside(directory.path(), ours, tail);
    REQUIRE(path);
    CHECK(read_note(*path).status ==
          (doubts.any() ? SetAsideNote::Status::open : SetAsideNote::Status::unacknowledged));
  }
}

}  // namespace tandemq::tests
