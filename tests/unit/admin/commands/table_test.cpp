#include "admin/commands/table.hpp"

#include <string>

#include <doctest/doctest.h>

using namespace tandemq;
using Show = CommandColumn::Show;

namespace {

constexpr Instant kNow{1'700'000'000'000};

std::string shown(const Json& value, Show show) {
  return show_value(Json{{"x", value}}, {"x", "X", show}, kNow);
}

}  // namespace

TEST_CASE("values are shown as their column says") {
  CHECK(shown("a", Show::text) == "a");
  CHECK(shown(1'000, Show::text) == "1000");
  CHECK(shown(1'000, Show::count) == "1,000");
  CHECK(shown(true, Show::text) == "yes");
  CHECK(shown(nullptr, Show::text) == "-");
  CHECK(shown("", Show::text) == "-");
  CHECK(shown(kNow.ms - 61'000, Show::age) == "1 min 1 s");
  CHECK(shown(60, Show::seconds) == "1 min 0 s");
  CHECK(shown(0xFFFFFFFFU, Show::seconds) == "never");
  CHECK(shown({1, 2}, Show::text) == "1; 2");
  CHECK(show_value(Json::object(), {"a.b", "X"}, kNow) == "-");
  CHECK(show_value(Json{{"a", {{"b", 1}}}}, {"a.b", "X"}, kNow) == "1");
  CHECK(show_value(Json{{"p_base64", "/w=="}}, {"p", "X", Show::payload}, kNow) == "base64:/w==");
}

TEST_CASE("what a client chose does not reach the terminal as control characters") {
  CHECK(shown("a\rb", Show::text) == "a\\x0db");
}

TEST_CASE("a record is one line for each value it has") {
  constexpr CommandColumn kColumns[] = {{"a", "first"}, {"b", "the second"}, {"c", "third"}};
  CHECK(show_record(kColumns, Json{{"a", 1}, {"c", "x"}}, kNow) ==
        "first:      1\nthird:      x\n");
}

TEST_CASE("columns are as wide as their widest value, in characters") {
  constexpr CommandColumn kColumns[] = {{"a", "A"}, {"b", "B"}};
  RowTable table(kColumns);
  CHECK(table.add({Json{{"a", "\xC3\xA4\xC3\xA4\xC3\xA4"}, {"b", 1}}, Json{{"a", "x"}, {"b", 2}}},
                  kNow) == "A    B\n\xC3\xA4\xC3\xA4\xC3\xA4  1\nx    2\n");
  CHECK(table.add({Json{{"a", "y"}, {"b", 3}}}, kNow) == "y    3\n");
}

TEST_CASE("a table without rows still has its titles") {
  constexpr CommandColumn kColumns[] = {{"a", "A"}, {"b", "B"}};
  CHECK(RowTable(kColumns).add({}, kNow) == "A  B\n");
}

TEST_CASE("tables with a long client id fit 80 columns, and have the whole id") {
  const std::string id(41, 'x');
  for (const char* command : {"problems", "clients list", "queue list", "sessions list"}) {
    Json row{{"client", id},
             {"subject", id},
             {"address", "192.168.100.100:54321"},
             {"offline_since", kNow.ms - 61'000},
             {"text", "The queue of '" + id + "' is full: tandemqctl sessions delete " + id}};
    RowTable table(find_command(command)->columns, {80, false});
    const std::string text = table.add({row}, kNow) + "\n";
    INFO(text);
    CHECK(text.find(id) != text.npos);
    for (std::size_t at = 0; at < text.size(); at = text.find('\n', at) + 1)
      CHECK(text.find('\n', at) - at <= 80);
  }
}
