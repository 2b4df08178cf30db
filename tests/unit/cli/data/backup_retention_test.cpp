#include "cli/data/backup_retention.hpp"

#include "base/format.hpp"

#include <algorithm>
#include <string>
#include <vector>

#include <doctest/doctest.h>

using namespace tandemq;

namespace {

using Names = std::vector<std::string>;

std::string on(const std::string& day, const std::string& time = "010000") {
  return "tandemq-a-" + day + "T" + time + "Z.tar";
}

}  // namespace

TEST_CASE("--keep takes days, weeks and months, each once and from 1 up") {
  const auto retention = parse_retention("12m,7d,4w");
  REQUIRE(retention);
  CHECK(retention->days == 7);
  CHECK(retention->weeks == 4);
  CHECK(retention->months == 12);
  for (const char* const wrong : {"", "7", "d", "0d", "-1d", "7d,", "7d,7d", "1y", "7d 4w"})
    CHECK_FALSE(parse_retention(wrong));
}

TEST_CASE("nightly pruning keeps the last days, and the last backup of weeks and months") {
  const Instant first = *parse_time("2026-08-01T01:00:00Z");
  Names names;
  for (int night = 0; night <= 116; ++night) {  // Until Wednesday, 25 November.
    names.push_back(backup_name("a", first + Days(night)));
    for (const std::string& name : expired_backups(names, "a", names.back(), {2, 3, 3}))
      std::erase(names, name);
  }
  CHECK(names == Names{on("2026-09-30"), on("2026-10-31"), on("2026-11-15"), on("2026-11-22"),
                       on("2026-11-24"), on("2026-11-25")});
}

TEST_CASE("a second backup of a day, an outage or a wrong clock displaces no good backup") {
  const Names names = {on("2020-01-01"), on("2026-11-25"), on("2026-11-25", "090000")};
  CHECK(expired_backups(names, "a", names[2], {2, 0, 0}).empty());
  CHECK(expired_backups(names, "a", names[0], {1, 0, 0}).empty());
}

TEST_CASE("pruning deletes only the node's own backups and unfinished files") {
  const Names names = {on("2026-11-25"),
                       on("2026-11-24") + ".part-x7Gh2k",
                       on("2026-11-01") + ".keep",
                       on("2026-13-45"),
                       "notes.txt",
                       "tandemq-b-2026-11-01T010000Z.tar",
                       "tandemq-a-2-2026-11-01T010000Z.tar"};
  CHECK(expired_backups(names, "a", names[0], {1, 0, 0}) == Names{names[1]});
}
