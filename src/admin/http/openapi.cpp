#include "admin/http/openapi.hpp"

#include "admin/commands/command.hpp"
#include "admin/commands/response_schemas.hpp"
#include "base/fmt.hpp"
#include "base/json.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <string_view>
#include <utility>
#include <vector>

namespace tandemq {
namespace {

// The parts that do not depend on the command table.
constexpr std::string_view kOpenApiFrame = R"json({
"openapi": "3.1.0",
"info": {"title": "tandemq", "version": "1", "description": "",
         "license": {"name": "Apache License 2.0", "identifier": "Apache-2.0"}},
"servers": [{"url": "/", "description": "The address in admin.http, on either node."}],
"security": [{"token": []}, {"cookie": [], "header": []}],
"paths": {},
"components": {"securitySchemes": {
  "token": {"type": "http", "scheme": "bearer",
            "description": "An API token, as 'tandemqctl token add' prints it."},
  "cookie": {"type": "apiKey", "in": "cookie", "name": "tandemq_session",
             "description": "The session of POST /v1/login. Each pair has its own name for it."},
  "header": {"type": "apiKey", "in": "header", "name": "X-Tandemq",
             "description": "Must be 1 in each POST request that uses the cookie."},
  "monitoring": {"type": "http", "scheme": "bearer",
                 "description": "The token in admin.http_token_file, if that is set."}}}
})json";
constexpr const char* kOpenApiIntroduction =
    "Runs the commands of tandemqctl over HTTP. Either node of a pair accepts them. Later versions "
    "may add commands, fields and values of enumerations, so ignore those that you do not know. "
    "See docs/reference/api.md.";

struct DocumentedError {
  const char* status;
  const char* name;
  const char* description;
};
constexpr DocumentedError kDocumentedErrors[] = {
    {"400", "BadRequest", "The arguments are wrong."},
    {"401", "NoSession", "The login, session or token is wrong, or has expired."},
    {"403", "Forbidden", "The role is too low, a header is missing, or TLS is required."},
    {"409", "Failed", "The command has failed. The text says why."},
    {"429", "TooManyRequests", "Too many wrong logins came from this address, or for this name."},
    {"503", "Busy", "The broker does not respond, or too many requests are open."},
    {"default", "OtherError", "Another error, such as a body that is chunked or too long."}};

Json documented_body(const char* description, Json schema, const char* type = "application/json") {
  return {{"description", description}, {"content", {{type, {{"schema", std::move(schema)}}}}}};
}

// Returns an operation below /v1, which may fail with each of the documented errors.
Json api_operation(std::string_view id, const char* tag, std::string_view summary, Json success) {
  Json responses{{"200", std::move(success)}};
  for (const DocumentedError& error : kDocumentedErrors)
    responses[error.status] = {{"$ref", fmt::format("#/components/responses/{}", error.name)}};
  return {{"operationId", id},
          {"tags", Json::array({tag})},
          {"summary", summary},
          {"responses", std::move(responses)}};
}

Json argument_schema(const CommandArgument& argument) {
  Json schema{{"type", "string"}};
  if (argument.type == CommandArgument::Type::boolean) schema["type"] = "boolean";
  if (argument.type == CommandArgument::Type::number)
    schema = {{"type", "integer"}, {"format", "int64"}, {"minimum", 0}, {"maximum", argument.max}};
  if (!argument.allowed.empty())
    schema["enum"] = std::vector<std::string>(argument.allowed.begin(), argument.allowed.end());
  if (argument.kind == CommandArgument::Kind::words)
    schema = Json{{"type", "array"}, {"minItems", 1}, {"items", schema}};
  if (argument.secret) schema["writeOnly"] = true;
  schema["description"] = argument.description;
  return schema;
}

Json request_body_of(const Command& command) {
  Json schema{{"type", "object"}, {"properties", Json::object()}, {"additionalProperties", false}};
  for (const CommandArgument& argument : command.arguments) {
    if (!argument.is_in_api()) continue;
    schema["properties"][std::string(argument.name)] = argument_schema(argument);
    if (argument.required) schema["required"].push_back(argument.name);
  }
  if (command.asks_password)
    schema["properties"]["password"] = {
        {"type", "string"},
        {"writeOnly", true},
        {"description", "The caller's own password. An API token needs none."}};
  Json body = documented_body("The arguments.", schema);
  body["required"] = schema.contains("required");
  return body;
}

// OpenAPI 3.1 has no keyword for the lines of a stream, so they are described as a list.
Json success_of(const Command& command, const Json& schema) {
  if (command.response == Command::Response::record) return documented_body("The result.", schema);
  Json choices = schema.value("anyOf", Json::array({schema}));
  choices.push_back(schema_reference("StreamError"));
  return documented_body(
      command.response == Command::Response::live
          ? "One item per line, sent as events happen. A line with 'error' ends the stream."
          : "One item per line. If the last line has 'error', the list is incomplete.",
      {{"type", "array"}, {"items", {{"anyOf", std::move(choices)}}}}, "application/x-ndjson");
}

std::string command_name_with(char separator, const Command& command) {
  std::string name(command.name);
  std::replace(name.begin(), name.end(), ' ', separator);
  return name;
}

Json operation_of(const Command& command, const Json& schema) {
  constexpr std::array kTags = {"monitoring", "diagnosis", "connections", "messages", "bridges",
                                "security",   "settings",  "setup",       "failover", "data"};
  static_assert(kTags.size() == static_cast<std::size_t>(Command::Group::internal));
  const std::string_view text = command.description;
  const std::string_view role = name(lowest_role(command).value());
  Json operation = api_operation(
      command_name_with('_', command), kTags.at(static_cast<std::size_t>(command.group)),
      text.substr(0, std::min(text.find(". "), text.size() - 1) + 1), success_of(command, schema));
  operation["description"] =
      fmt::format("{}\n\nThe lowest role is {}. {}", text, role,
                  is_for_primary(command) ? "A standby forwards the command to its primary."
                                          : "The node that receives the request responds itself.");
  operation["x-role"] = role;
  operation["requestBody"] = request_body_of(command);
  return operation;
}

void document_session_routes(Json& paths) {
  const Json session = documented_body("The session.", schema_reference("ConsoleSession"));
  Json login = api_operation("login", "session", "Opens a session, and sets its cookie.", session);
  login["security"] = Json::array();
  login["requestBody"] = documented_body("The credentials.", schema_reference("Login"));
  login["requestBody"]["required"] = true;
  paths["/v1/login"]["post"] = std::move(login);
  paths["/v1/session"]["get"] =
      api_operation("session", "session", "Shows the caller's session.", session);
  paths["/v1/renew"]["post"] = api_operation(
      "renew", "session", "Restarts the idle timeout, and renews the cookie.", session);
  paths["/v1/logout"]["post"] =
      api_operation("logout", "session", "Ends the session, and deletes its cookie.",
                    documented_body("The session has ended.", {{"type", "object"}}));
  Json password = api_operation("password", "session",
                                "Changes the caller's password, and renews the cookie.", session);
  password["requestBody"] = documented_body("The passwords.", schema_reference("PasswordChange"));
  password["requestBody"]["required"] = true;
  paths["/v1/password"]["post"] = std::move(password);

  const Json list{{"type", "array"}, {"items", schema_reference("CommandDescription")}};
  paths["/v1/commands"]["get"] = api_operation("commands", "reference", "Lists the commands.",
                                               documented_body("The commands.", list));
  paths["/v1/openapi.json"]["get"] =
      api_operation("openapi", "reference", "Returns this document.",
                    documented_body("The document.", {{"type", "object"}}));
  for (const char* path : {"/v1/commands", "/v1/openapi.json"})
    paths[path]["get"]["security"] = Json::array();
}

void document_merged_streams(Json& paths) {
  const auto list_of = [](std::string_view type) {
    return Json{{"type", "array"}, {"items", schema_reference(type)}};
  };
  Json operation = api_operation(
      "streams", "monitoring", "Runs up to four live commands in one response.",
      documented_body("One item per line.", list_of("MergedRows"), "application/x-ndjson"));
  operation["requestBody"] = documented_body("The commands.", list_of("MergedCommand"));
  operation["requestBody"]["required"] = true;
  paths["/v1/streams"]["post"] = std::move(operation);
}

void document_monitoring_routes(Json& paths) {
  const auto add = [&paths](const std::string& path, const char* summary, Json good, Json bad) {
    std::string id = "get" + path;
    std::replace(id.begin(), id.end(), '/', '_');
    paths[path]["get"] = {
        {"operationId", id},
        {"tags", Json::array({"monitoring"})},
        {"summary", summary},
        {"security", Json::array()},
        {"responses",
         {{"200", std::move(good)},
          {"503", std::move(bad)},
          {"default", documented_body("A refusal.", {{"type", "string"}}, "text/plain")}}}};
  };
  const Json yes = documented_body("Yes.", schema_reference("Health"));
  const Json no = documented_body("No.", schema_reference("Health"));
  add("/health/live", "Checks that the process responds.", yes, no);
  add("/health/ready", "Checks that the node serves clients or could take over.", yes, no);
  add("/health/primary", "Checks that the node serves clients.", yes, no);
  add("/status", "Shows the node's status to a monitoring system.",
      documented_body("The status.", schema_reference("Status")),
      documented_body("The broker does not respond.", schema_reference("StreamError")));
  // On a loopback address the token is optional.
  paths["/status"]["get"]["security"] =
      Json::array({Json{{"monitoring", Json::array()}}, Json::object()});
}

Json openapi_document() {
  ResponseSchemas schemas = response_schemas();
  Json document = parse_json(kOpenApiFrame).value();
  document["info"]["description"] = kOpenApiIntroduction;
  Json& paths = document["paths"];
  document_session_routes(paths);
  for (const Command& command : commands())
    if (lowest_role(command))
      paths["/v1/" + command_name_with('/', command)]["post"] =
          operation_of(command, schemas.commands.value(std::string(command.name), Json::object()));
  document_merged_streams(paths);
  document_monitoring_routes(paths);
  for (const DocumentedError& error : kDocumentedErrors)
    document["components"]["responses"][error.name] =
        documented_body(error.description, schema_reference("Error"));
  document["components"]["schemas"] = std::move(schemas.types);
  return document;
}

}  // namespace

const std::string& openapi_text() {
  static const std::string text = json_text(openapi_document(), 1) + "\n";
  return text;
}

}  // namespace tandemq
