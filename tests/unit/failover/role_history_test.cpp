#include "failover/role_event.hpp"

#include "base/checksum.hpp"
#include "base/text.hpp"

#include <doctest/doctest.h>

using namespace tandemq;
using namespace tandemq::failover;

TEST_CASE("a start or a fence command is not counted as a change of the role") {
  RoleCounts counts;
  counts.add({Instant{1}, 1, "", "started", "reconciling", "w"});
  counts.add({Instant{2}, 1, "reconciling", "promote", "promoting", "w"});
  counts.add({Instant{3}, 2, "promoting", "serving", "solo", "w"});
  counts.add({Instant{4}, 2, "solo", std::string(kFenced), "solo", "w"});
  counts.add({Instant{5}, 2, "demoting", std::string(kRestarts), "reconciling", "w"});
  CHECK(counts.changes == 3);
  CHECK(counts.leads == 1);
}

TEST_CASE("the role history passes each event on, and keeps only the recent ones") {
  std::size_t added = 0;
  RoleHistory history([&added] { ++added; });
  for (std::size_t i = 0; i < 2 * RoleHistory::kKept; ++i) history.add({});
  CHECK(added == 2 * RoleHistory::kKept);
  CHECK(history.events().size() == RoleHistory::kKept);
}

TEST_CASE("a damaged byte in the role.events of the preview loses only its own line") {
  const std::string fields = "7\t2\tpromoting\tserving\tsolo\twhy";
  const std::string line = format_hex(checksum(fields)) + "\t" + fields + "\n";
  const std::vector<RoleEvent> expected{{Instant{7}, 2, "promoting", "serving", "solo", "why"}};
  for (std::size_t i = 0; i + 1 < line.size(); ++i) {
    std::string damaged = line;
    damaged[i] = '#';
    CHECK((read_role_events("tandemq role events 1\n" + damaged + line) == expected));
  }
}
