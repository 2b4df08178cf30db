#include "sink/postgresql/sink_columns.hpp"

#include <doctest/doctest.h>

using namespace tandemq;

namespace {

std::string hex(std::string_view bytes) {
  constexpr std::string_view kDigits = "0123456789abcdef";
  std::string text;
  for (const char byte : bytes) {
    text += kDigits[static_cast<unsigned char>(byte) >> 4U];
    text += kDigits[static_cast<unsigned char>(byte) & 15U];
  }
  return text;
}

std::string header(const char* type, const char* count) {
  return std::string("0000000100000001") + type + count + "00000001";
}

}  // namespace

TEST_CASE(
    "the columns are arrays in PostgreSQL's binary format, with null where there is nothing") {
  std::vector<SinkRow> rows(2);
  rows[0] = {{1, 946'684'800'001, 0, -2, "c", "t", "1", {}, 0}, 1.0, "1"};
  rows[1] = {{0, 946'684'799'999, 0, 3, "c", "t", std::string("\0\xFF", 2), {}, 0}, {}, ""};
  const ColumnArrays columns = make_columns(rows);
  CHECK(hex(columns[0]) ==
        header("000004a0", "00000002") + "0000000800000000000003e8" + "00000008fffffffffffffc18");
  CHECK(hex(columns[1]) == header("00000019", "00000002") + "00000001740000000174");
  CHECK(hex(columns[2]) == header("000002bd", "00000002") + "000000083ff0000000000000ffffffff");
  CHECK(hex(columns[3]) == header("00000019", "00000002") + "0000000131ffffffff");
  CHECK(hex(columns[4]) == header("00000011", "00000002") + "000000013100000002" + "00ff");
  CHECK(hex(columns[5]) == header("00000019", "00000002") + "00000001630000000163");
  CHECK(hex(columns[6]) ==
        header("00000014", "00000002") + "00000008fffffffffffffffe000000080000000000000003");
  CHECK(columns.size() == 7);
  CHECK(hex(make_columns(RefusedRows{rows, {"x", "y"}})[7]) ==
        header("00000019", "00000002") + "00000001780000000179");
  CHECK(hex(make_columns(std::span<const SinkRow>())[1]) == header("00000019", "00000000"));
}

TEST_CASE("the name of the table is quoted in each statement") {
  CHECK(quoted_table("plant.My \"values\"") == "\"plant\".\"My \"\"values\"\"\"");
  CHECK(insert_statement("a").starts_with(
      "WITH tandemq_new AS (INSERT INTO \"a\" (time, topic, value,"));
  CHECK(keep_statement(refused_table("a.b"))
            .starts_with("WITH tandemq_new AS (INSERT INTO \"a\".\"b_refused\" ("));
  const std::string create = create_statement("a.b");
  CHECK(create.starts_with("CREATE TABLE \"a\".\"b\" ("));
  CHECK(create.find("CREATE INDEX ON \"a\".\"b\" (topic, time DESC)") != std::string::npos);
}
