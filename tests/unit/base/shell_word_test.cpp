#include "base/shell_word.hpp"

#include <doctest/doctest.h>

using namespace tandemq;

TEST_CASE("a name is quoted if a shell would give it a meaning") {
  CHECK(shell_word("press-7") == "press-7");
  CHECK(shell_word("hall/3/temp") == "hall/3/temp");
  CHECK(shell_word("") == "''");
  CHECK(shell_word("a b; touch x") == "'a b; touch x'");
  CHECK(shell_word("$bridge/#") == "'$bridge/#'");
  CHECK(shell_word("it's") == R"('it'\''s')");
  CHECK(shell_word("a\n'b\\") == R"($'a\x0a\x27b\x5c')");
}

TEST_CASE("an argument that looks like an option comes after two dashes") {
  CHECK(shell_argument("a-b") == "a-b");
  CHECK(shell_argument("--all") == "-- --all");
  CHECK(shell_argument("- x") == "-- '- x'");
}
