#include "admin/commands/response_schemas.hpp"

#include "base/json.hpp"
#include "base/text.hpp"

#include <string>

#include <doctest/doctest.h>

namespace tandemq {

TEST_CASE("the declarations of the responses have no error") {
  const ResponseSchemas schemas = response_schemas();
  CHECK_MESSAGE(schemas.errors.empty(), join(schemas.errors, "\n"));
}

TEST_CASE("a declaration becomes a JSON schema") {
  const ResponseSchemas schemas = parse_response_schemas(R"text(
common:
  client: text The id.
Queue:
  client
  parts?: [object] The parts.
    size: bytes The size.
  state: (full|not full)|null The state.
one, two words: object | Queue
  ...Queue
  client?
  data: payload The data.
  counts: {number} By name.
)text");
  REQUIRE(schemas.errors.empty());
  const Json& queue = schemas.types["Queue"];
  CHECK(json_text(queue["required"]) == R"(["client","state"])");
  CHECK(queue["properties"]["client"]["description"] == "The id.");
  CHECK(queue["properties"]["parts"]["items"]["properties"]["size"]["description"] ==
        "The size. In bytes.");
  CHECK(json_text(queue["properties"]["state"]["anyOf"]) ==
        R"([{"type":"string","enum":["full","not full"]},{"type":"null"}])");
  CHECK(schemas.commands["one"] == schemas.commands["two words"]);
  const Json& choices = schemas.commands["one"]["anyOf"];
  CHECK(json_text(choices[0]["required"]) == R"(["state","counts"])");
  CHECK(choices[0]["properties"].contains("data_base64"));
  CHECK(choices[0]["properties"]["counts"]["additionalProperties"]["type"] == "number");
  CHECK(choices[1] == schema_reference("Queue"));
}

TEST_CASE("a wrong declaration gives one error") {
  for (const std::string wrong :
       {"a: Later", "a:\n  b: txet B.", "a:\n  b: text", "a:\n  b", "a:\n  ...Later",
        "a:\na:", "a:\n  b: text B.\n    c: text C.", "a: text\n  b: text B."}) {
    CAPTURE(wrong);
    CHECK(parse_response_schemas(wrong).errors.size() == 1);
  }
}

}  // namespace tandemq
