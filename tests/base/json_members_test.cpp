#include "base/json.hpp"

#include <doctest/doctest.h>

using namespace tandemq;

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
