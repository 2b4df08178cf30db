#include "base/json.hpp"

#include <doctest/doctest.h>

using namespace tandemq;

TEST_CASE("text that is not JSON is an error and not an exception") {
  CHECK(parse_json("{\"a\":1}").has_value());
  for (const char* text : {"", "{", "{\"a\":}", "\xff", "nothing"}) {
    INFO(text);
    CHECK_FALSE(parse_json(text).has_value());
  }
}

TEST_CASE("text that is not UTF-8 is written with replacements") {
  CHECK(json_text(Json{{"a", "x\xffy"}}) == "{\"a\":\"x\xEF\xBF\xBDy\"}");
}

TEST_CASE("JSON has at most 64 levels, and brackets in strings do not count") {
  CHECK(parse_json(std::string(64, '[') + std::string(64, ']')).has_value());
  CHECK_FALSE(parse_json(std::string(65, '[') + std::string(65, ']')).has_value());
  CHECK(parse_json("[\"\\\"" + std::string(100, '[') + "\"]").has_value());
}

TEST_CASE("all control characters are written as escapes, and keep their value") {
  const Json value = "\n\x7f\xC2\x85\xC3\xA4";
  CHECK(json_text(value) == "\"\\n\\u007f\\u0085\xC3\xA4\"");
  CHECK(*parse_json(json_text(value)) == value);
}

TEST_CASE("a payload goes as text if it is text, and as base64 if not, and comes back") {
  for (const std::string& bytes :
       {std::string(), std::string("text"), std::string("\0x", 2), std::string("\xff\xfe")}) {
    Json object = Json::object();
    put_payload(object, "payload", bytes);
    CHECK(object.contains("payload_base64") == (bytes == "\xff\xfe"));
    CHECK(get_payload(*parse_json(json_text(object)), "payload").value() == bytes);
  }
  CHECK(get_payload(Json::object(), "payload").value().empty());
  CHECK_FALSE(get_payload(Json{{"payload_base64", "?"}}, "payload").has_value());
}

TEST_CASE("the cause of a refusal reaches the other node, whatever its text says") {
  for (const auto cause : {Error::Cause::other, Error::Cause::refused, Error::Cause::needs_force})
    for (const char* text : {"No.", "Nothing was changed. To go ahead, add --force."}) {
      const Error received = decode_error(encode_error({text, cause}));
      CHECK(received.text == text);
      CHECK(received.cause == cause);
    }
}

TEST_CASE("the refusal of an earlier version is recognised without a cause") {
  CHECK(decode_error(Json{{"error", "Nothing was changed. No."}}).cause == Error::Cause::refused);
  CHECK(decode_error(Json{{"error", "The link was lost."}}).cause == Error::Cause::other);
}
