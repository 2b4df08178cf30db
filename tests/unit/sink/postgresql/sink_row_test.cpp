#include "sink/postgresql/sink_row.hpp"

#include <doctest/doctest.h>

using namespace tandemq;

namespace {

SinkRow row_of(std::string_view payload) {
  SinkMessage message;
  message.payload = payload;
  SinkRow row = make_row(std::move(message));
  CHECK(row.payload == payload);
  return row;
}

}  // namespace

TEST_CASE("numbers and truth values have a value") {
  CHECK(row_of("21.5").value == 21.5);
  CHECK(row_of(" -3e2\n").value == -300);
  CHECK(row_of(std::string_view("21.5\0", 5)).value == 21.5);
  CHECK(row_of("true").value == 1);
  CHECK(row_of("false").value == 0);
  for (const char* text :
       {"", "ON", "nan", "1,5", "\"21.5\"", "{\"value\":1}", "[1]", "null", "1e999"})
    CHECK_FALSE(row_of(text).value);
}

TEST_CASE("a decimal number has a value in every notation, even if it is not JSON") {
  for (const std::string start : {"", "  ", "\xEF\xBB\xBF"})
    for (const std::string sign : {"", "+", "-"})
      for (const char* digits : {"21.5", "021.50", "2.150000E+01", ".215e2", "215.e-001"})
        for (const std::string& end : {std::string(), std::string("\r\n"), std::string(2, '\0')}) {
          const std::string payload = start + sign + digits + end;
          CAPTURE(payload);
          CHECK(row_of(payload).value == (sign == "-" ? -21.5 : 21.5));
        }
  CHECK(row_of("+21.5").json.empty());
  for (const char* text : {"+", ".", "+-1", "++1", "-+1", "+inf", "-Infinity", "+nan", "0x10", "1e",
                           "+1e999", "21.5 C", "1 2", "10.0.0.1", "2026-01-02"})
    CHECK_FALSE(row_of(text).value);
}

TEST_CASE("a Sparkplug message has a value if its only metric is a number or a truth value") {
  const auto value_with = [](const std::string& metrics) {
    SinkRow row;
    set_sparkplug_values(row, parse_json("{\"metrics\":[" + metrics + "]}").value());
    CHECK(row.json.starts_with("{\"metrics\":["));
    return row.value;
  };
  CHECK(value_with(R"({"value":-12})") == -12);
  CHECK(value_with(R"({"value":true})") == 1);
  for (const char* metrics : {"", R"({"value":null})", R"({"value":"7"})", R"({"raw":255})",
                              R"({"value":1},{"value":2})"})
    CHECK_FALSE(value_with(metrics));
}
