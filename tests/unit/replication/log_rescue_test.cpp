#include "replication/log_rescue.hpp"

#include "tests/unit/replication/sample_log.hpp"

#include <doctest/doctest.h>

namespace tandemq {
namespace {

using tests::frames_of;
using tests::SampleLog;

// Records 1 to 4 of term 1, and 5 to 8 of term 2.
void fill(SampleLog& log) {
  for (const std::uint64_t term : {1U, 2U}) {
    log.begin_term({term, term_number_of("a")});
    for (int i = 0; i < 3; ++i) log.add_idle();
  }
}

// `bad`: the record that cannot be read, or 0.
LogRescue rescue_of(const SampleLog& log, Lsn bad) {
  const auto read = [&log, bad](Lsn from, const std::function<bool(Lsn, ByteView)>& visit) {
    for (Lsn lsn = from; lsn <= log.records.size(); ++lsn)
      if (lsn != bad && !visit(lsn, log.records[lsn - 1].bytes.joined())) break;
    return Result<void>();
  };
  return LogRescue({read, 1, bad == 8 ? Lsn{7} : Lsn{8}, bad != 0});
}

Hello hello_at(const SampleLog& log, Lsn lsn) {
  Hello hello;
  hello.end = log.position(lsn);
  hello.term_seen = hello.end.term;
  hello.history = log.history(lsn);
  return hello;
}

}  // namespace

TEST_CASE("a damaged node that led alone and cannot read the end of its log stays ahead") {
  SampleLog log;
  fill(log);
  NodeState node{"pair", "a", log.end().term, NodeState::Role::solo};
  CHECK(rescue_of(log, 0).mark_incomplete(node).needed_end == log.end());
  CHECK(rescue_of(log, 3).mark_incomplete(node).needed_end == log.end());
  const NodeState marked = rescue_of(log, 8).mark_incomplete(node);
  CHECK(marked.needed_end.lsn == LogRescue::kUnknownEnd);
  CHECK(decode_node_state(encode(marked)).value() == marked);
  CHECK(rescue_of(log, 0).mark_incomplete(marked) == marked);
  node.role = NodeState::Role::standby;  // An operator has demoted it.
  CHECK(rescue_of(log, 8).mark_incomplete(node).needed_end.lsn == LogRescue::kUnknownEnd);
  node.role = NodeState::Role::primary;
  CHECK(rescue_of(log, 8).mark_incomplete(node).needed_end == log.position(7));
}

TEST_CASE("a damaged node passes on the records that continue the log of its peer") {
  SampleLog log;
  fill(log);
  const Term term = log.end().term;
  Hello hello = hello_at(log, 3);
  const auto frames = rescue_of(log, 2).frames_for(hello, term);
  REQUIRE(frames.size() == 2);
  CHECK(frames_of<Welcome>(frames).at(0).lsn == 4);
  CHECK(frames_of<Records>(frames).at(0).records == log.bytes(4, 8));
  CHECK(rescue_of(log, 5).frames_for(hello, term).empty());
  CHECK(rescue_of(log, 0).frames_for(hello_at(log, 8), term).empty());
  CHECK(rescue_of(log, 0).frames_for(Hello{}, term).empty());
  SUBCASE("another log") {
    ++hello.end.chain;
    CHECK(rescue_of(log, 0).frames_for(hello, term).empty());
  }
  SUBCASE("a damaged peer") {
    hello.wants_snapshot = true;
    CHECK(rescue_of(log, 0).frames_for(hello, term).empty());
  }
  SUBCASE("a peer with a tail of the older term") {
    hello.end.lsn = 6;
    const Welcome cut = frames_of<Welcome>(rescue_of(log, 0).frames_for(hello, term)).at(0);
    CHECK(cut.method == Welcome::Method::cut);
    CHECK(cut.lsn == 4);
  }
}

}  // namespace tandemq
