// docs/internals/invariants.md says of each ENSURE why no input can break it.
#include "tests/tidy/source.hpp"

#include <string>
#include <string_view>

#include <doctest/doctest.h>

namespace tandemq::tidy {
namespace {

// The reason of the ENSURE that begins at `from`: the last text before its semicolon.
std::string_view invariant_at(const Source& source, std::size_t from) {
  const std::size_t end = source.code.find(';', from);
  const std::size_t last = source.code.rfind('"', end);
  const std::size_t first = source.code.rfind('"', last - 1);
  return std::string_view(source.text).substr(first + 1, last - first - 1);
}

bool has_row(std::string_view table, const std::string& path, std::string_view invariant) {
  const std::string begin = "| `" + path + "` |";
  for (std::size_t at = table.find(begin); at != std::string_view::npos;
       at = table.find(begin, at + 1)) {
    const std::string_view row = table.substr(at, table.find('\n', at) - at);
    if (row.find(invariant) != std::string_view::npos) return true;
  }
  return false;
}

}  // namespace

TEST_CASE("docs/internals/invariants.md has a reason for each ENSURE") {
  const std::string table = tidy::read_file("docs/internals/invariants.md");
  std::size_t count = 0;
  for (const Source& source : read_sources({"src", "replication", "failover"}, {".cpp", ".hpp"})) {
    if (source.stem() == "ensure") continue;
    for (std::size_t at = find_word(source.code, "ENSURE("); at != std::string::npos;
         at = find_word(source.code, "ENSURE(", at + 1)) {
      const std::string_view invariant = invariant_at(source, at);
      INFO(source.path, ": ", invariant);
      CHECK(has_row(table, source.path, invariant.substr(0, invariant.find_last_not_of(' ') + 1)));
      ++count;
    }
  }
  CHECK(count > 100);
}

}  // namespace tandemq::tidy
