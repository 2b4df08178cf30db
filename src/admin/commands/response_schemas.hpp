// response_schemas: the fields of each command's response, for the OpenAPI file. They are declared
// as text in *_commands.cpp, with the shared types in command_table.cpp, and converted to JSON
// Schema 2020-12 here. Pure; any thread.
//
//   Queue:                              A name with a capital declares a type for other entries.
//     client, user?                     Fields of the entry "common". '?' makes a field optional.
//     percent: integer How full it is.  A name, a type, and a description.
//     limits?: object The limits.       The fields of an object are indented below it.
//       max_bytes: bytes The size.
//   queue peek, queue purge:            These commands respond with the fields below.
//     ...Queue                          All fields of a type that is declared further up.
//   queue list: Queue | Note | object   Each row has one of these types.
//
// The types are text, integer, number, boolean, object, any, a declared name, and:
//   time, ms, seconds, bytes   An integer with that unit. A time is in milliseconds since 1970.
//   payload                    Text, or bytes under the same name with the suffix _base64.
//   (one|another)              One of these texts.
//   [TYPE], {TYPE}, TYPE|null  A list, an object with arbitrary keys, and a value that may be null.
#pragma once

#include "base/json.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace tandemq {

struct ResponseSchemas {
  Json types = Json::object();      // By name. Schemas refer to them with schema_reference().
  Json commands = Json::object();   // By command: the schema of its record, or of one row.
  std::vector<std::string> errors;  // A message for each wrong line of the declarations.
};

// Returns the schemas of the command table.
ResponseSchemas response_schemas();
// Converts declarations in the format above.
ResponseSchemas parse_response_schemas(std::string_view declarations);
// Returns a schema that refers to a declared type, at its place in an OpenAPI document.
Json schema_reference(std::string_view type);

}  // namespace tandemq
