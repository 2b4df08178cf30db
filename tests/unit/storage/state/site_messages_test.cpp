#include "storage/state/site_messages.hpp"

#include "storage/state/state.hpp"

#include <doctest/doctest.h>

namespace tandemq {
namespace {

SiteMessageAccepted taken(std::uint64_t number, std::int64_t at_ms, std::uint32_t forgotten = 0) {
  return {number, number, Instant{at_ms}, forgotten};
}

}  // namespace

TEST_CASE("messages of other sites are known until their block is forgotten") {
  SiteMessages known;
  constexpr std::uint64_t kCount = 3 * SiteMessages::kBlockSize + 1;
  for (std::uint64_t i = 0; i < kCount; ++i) {
    CHECK_FALSE(known.contains({i, i}));
    known.add({i, i}, Instant{static_cast<std::int64_t>(i)});
  }
  CHECK(known.size() == kCount);
  CHECK(known.check().empty());
  CHECK_FALSE(known.contains({1, 2}));
  CHECK(known.surplus_blocks(kCount + 1, Instant{0}) == 0);
  CHECK(known.surplus_blocks(kCount, Instant{0}) == 1);
  CHECK(known.surplus_blocks(kCount + 1, Instant{1'500}) == 1);
  CHECK(known.surplus_blocks(0, Instant{0}) == 3);  // The last block stays.
  known.forget(2);
  CHECK(known.check().empty());
  CHECK(known.size() == SiteMessages::kBlockSize + 1);
  CHECK_FALSE(known.contains({2'047, 2'047}));
  CHECK(known.contains({2'048, 2'048}));
  known.add({5, 5}, Instant{9'000});
  CHECK(known.contains({5, 5}));
}

TEST_CASE("the window comes back from its rows, and forgotten blocks leave none") {
  State state;
  const auto add = [&](std::uint64_t number, std::uint32_t forgotten) {
    const SiteMessageAccepted accepted =
        taken(number, static_cast<std::int64_t>(number), forgotten);
    CHECK(state.validation_error(accepted).empty());
    state.apply(accepted);
  };
  for (std::uint64_t i = 1; i <= 2'500; ++i) add(i, 0);
  static_cast<void>(state.collect_changes({}));
  state.tables_written();
  add(2'501, 1);
  const TableChanges changes = state.collect_changes({});
  REQUIRE(changes.deletes.size() == 1);
  CHECK(changes.deletes[0].table == Table::site_messages);
  state.tables_written();
  state.mark_all();
  State again;
  for (const TableRow& row : state.collect_changes({}).puts)
    if (row.table == Table::site_messages)
      CHECK(again.restore(row.table, row.key, row.value).has_value());
  CHECK(again.check().empty());
  CHECK(again.digest() == state.digest());
  CHECK(again.site_messages().contains({2'501, 2'501}));
  CHECK_FALSE(again.site_messages().contains({1, 1}));
}

TEST_CASE("a block that is missing in a damaged store stays empty") {
  SiteMessages known;
  CHECK(known.restore({4, Instant{1}, {{1, 1}}}));
  CHECK_FALSE(known.restore({4, Instant{1}, {{2, 2}}}));
  CHECK(known.restore({6, Instant{2}, {{3, 3}}}));
  CHECK(known.blocks().size() == 3);
  CHECK(known.contains({1, 1}));
  CHECK(known.contains({3, 3}));
  CHECK(known.block(5)->digests.empty());
  CHECK(known.block(7) == nullptr);
  CHECK_FALSE(known.restore({1'000'000, Instant{2}, {}}));
  Reader cut(ByteView("\1\1\1", 3));
  CHECK_FALSE(read_site_block(block_key(1), cut));
}

}  // namespace tandemq
