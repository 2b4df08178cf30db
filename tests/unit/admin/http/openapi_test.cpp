#include "admin/http/openapi.hpp"

#include "admin/commands/command.hpp"
#include "admin/commands/response_schemas.hpp"
#include "base/json.hpp"

#include <cstdlib>
#include <fstream>
#include <iterator>
#include <string>

#include <doctest/doctest.h>

namespace tandemq {

TEST_CASE("each command of the API has a response schema, and each schema has its command") {
  const ResponseSchemas schemas = response_schemas();
  for (const Command& command : commands()) {
    const std::string name(command.name);
    CAPTURE(name);
    CHECK_MESSAGE(schemas.commands.contains(name) == lowest_role(command).has_value(),
                  "see src/admin/commands/response_schemas.hpp");
  }
  for (const auto& declared : schemas.commands.items())
    CHECK_MESSAGE(find_command(declared.key()) != nullptr, declared.key());
}

TEST_CASE("the OpenAPI document has the arguments, rows and role of a command") {
  const Json paths = parse_json(openapi_text()).value()["paths"];
  const Json& peek = paths.at("/v1/queue/peek").at("post");
  CHECK(peek["x-role"] == "operator");
  CHECK(peek["summary"] == "Shows a client's in-flight and queued messages without removing them.");
  const Json& arguments = peek["requestBody"]["content"]["application/json"]["schema"];
  CHECK(json_text(arguments["required"]) == R"(["client"])");
  CHECK(arguments["properties"]["limit"]["type"] == "integer");
  const Json& rows = peek["responses"]["200"]["content"]["application/x-ndjson"]["schema"];
  CHECK(rows["items"]["anyOf"].front()["properties"].contains("phase"));
  CHECK(rows["items"]["anyOf"].back() == schema_reference("StreamError"));
  CHECK(paths.at("/v1/status")["post"]["x-role"] == "viewer");
  for (const char* hidden : {"/v1/import/lines", "/v1/console", "/v1/doctor"})
    CHECK_FALSE(paths.contains(hidden));
}

TEST_SUITE("generated") {
  TEST_CASE("docs/openapi.json is what the command table says") {
    constexpr const char* kPath = "docs/openapi.json";
    if (std::getenv("TANDEMQ_WRITE_DOCS") != nullptr) std::ofstream(kPath) << openapi_text();
    std::ifstream file(kPath);
    const std::string checked_in((std::istreambuf_iterator<char>(file)),
                                 std::istreambuf_iterator<char>());
    const bool is_current = checked_in == openapi_text();
    CHECK_MESSAGE(is_current, "make docs writes it anew");
  }
}

}  // namespace tandemq
