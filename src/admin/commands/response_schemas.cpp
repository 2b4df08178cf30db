#include "admin/commands/response_schemas.hpp"

#include "base/fmt.hpp"
#include "base/text.hpp"

#include <algorithm>
#include <cstddef>
#include <utility>

namespace tandemq {
namespace {

struct ScalarType {
  std::string_view name;
  const char* json_type;
  std::string_view unit;  // Appended to the description.
};
constexpr ScalarType kScalarTypes[] = {{"text", "string", ""},
                                       {"payload", "string", "Absent unless it is UTF-8."},
                                       {"boolean", "boolean", ""},
                                       {"number", "number", ""},
                                       {"integer", "integer", ""},
                                       {"time", "integer", "In milliseconds since 1970."},
                                       {"ms", "integer", "In milliseconds."},
                                       {"seconds", "integer", "In seconds."},
                                       {"bytes", "integer", "In bytes."}};

bool is_type_name(std::string_view word) {
  return !word.empty() && word.front() >= 'A' && word.front() <= 'Z';
}

void set_schema_field(Json& object, const std::string& name, Json schema, bool is_required) {
  object["properties"][name] = std::move(schema);
  Json& required = object["required"];
  required.erase(std::remove(required.begin(), required.end(), Json(name)), required.end());
  if (is_required) required.push_back(name);
}

class SchemaParser {
 public:
  explicit SchemaParser(std::string_view declarations) : lines_(split_lines(declarations)) {
    std::erase(lines_, std::string_view());
  }

  ResponseSchemas parse() && {
    while (next_ < lines_.size()) parse_entry();
    return std::move(schemas_);
  }

 private:
  void fail(std::string_view word, std::string_view reason) {
    schemas_.errors.push_back(
        fmt::format("'{}' {}, in: {}", word, reason, trim(lines_[next_ - 1])));
  }

  void parse_entry() {
    std::string_view rest = lines_[next_++];
    if (rest.starts_with(' ')) return fail(trim(rest), "belongs to no object");
    const std::string_view names = take_until(rest, ':');
    Json choices = Json::array();
    for (const std::string& type : split_words(rest, " |")) choices.push_back(parse_type(type, 0));
    if (choices.empty()) choices.push_back(parse_object(0));
    const Json schema = choices.size() == 1 ? choices.front() : Json{{"anyOf", choices}};
    if (names == "common") return void(common_ = schema.value("properties", Json::object()));
    for (const std::string_view listed : split(names, ',')) {
      const std::string name(trim(listed));
      Json& all = is_type_name(name) ? schemas_.types : schemas_.commands;
      if (all.contains(name)) fail(name, "is declared twice");
      all[name] = schema;
    }
  }

  // Reads the lines that are indented by more than `indent`.
  Json parse_object(std::size_t indent) {
    Json object{{"type", "object"}, {"properties", Json::object()}, {"required", Json::array()}};
    while (next_ < lines_.size() && lines_[next_].find_first_not_of(' ') > indent) {
      const std::size_t own_indent = lines_[next_].find_first_not_of(' ');
      const std::string_view line = trim(lines_[next_++]);
      if (own_indent != indent + 2) {
        fail(line, "must be indented by two more spaces than its object");
      } else if (line.starts_with("...")) {
        add_fields_of(std::string(line.substr(3)), object);
      } else if (line.find(':') == std::string_view::npos) {
        for (std::string& name : split_words(line, " ,")) add_common(std::move(name), object);
      } else {
        add_field(line, own_indent, object);
      }
    }
    if (object["required"].empty()) object.erase("required");
    return object;
  }

  void add_fields_of(const std::string& name, Json& object) {
    const Json type = schemas_.types.value(name, Json::object());
    if (!type.contains("properties")) return fail(name, "is not an object declared further up");
    const Json required = type.value("required", Json::array());
    for (const auto& field : type["properties"].items())
      set_schema_field(object, field.key(), field.value(),
                       std::count(required.begin(), required.end(), Json(field.key())) > 0);
  }

  void add_common(std::string name, Json& object) {
    const bool is_optional = name.ends_with('?');
    if (is_optional) name.pop_back();
    if (!common_.contains(name)) return fail(name, "is not a common field");
    set_schema_field(object, name, common_[name], !is_optional);
  }

  void add_field(std::string_view rest, std::size_t indent, Json& object) {
    std::string name(take_until(rest, ':'));
    const bool is_optional = name.ends_with('?');
    if (is_optional) name.pop_back();
    rest = trim(rest);
    // The texts of an enumeration may contain spaces.
    const std::string_view type =
        rest.substr(0, rest.find(' ', rest.starts_with('(') ? rest.find(')') : 0));
    std::string description(trim(rest.substr(type.size())));
    if (description.empty()) fail(name, "has no description");
    Json schema = parse_type(type, indent);
    if (schema.contains("description")) description += " " + text_of(schema, "description");
    schema["description"] = std::move(description);
    set_schema_field(object, name, std::move(schema), !is_optional && type != "payload");
    if (type != "payload") return;
    set_schema_field(object, name + "_base64",
                     {{"type", "string"},
                      {"contentEncoding", "base64"},
                      {"description", fmt::format("Replaces '{}' if that is not UTF-8.", name)}},
                     false);
  }

  Json parse_type(std::string_view type, std::size_t indent) {
    constexpr std::string_view kNullable = "|null";
    if (type.ends_with(kNullable)) {
      type.remove_suffix(kNullable.size());
      return {{"anyOf", Json::array({parse_type(type, indent), Json{{"type", "null"}}})}};
    }
    const std::string_view inner = type.size() > 2 ? type.substr(1, type.size() - 2) : "";
    if (type.starts_with('[')) return {{"type", "array"}, {"items", parse_type(inner, indent)}};
    if (type.starts_with('{'))
      return {{"type", "object"}, {"additionalProperties", parse_type(inner, indent)}};
    if (type.starts_with('(')) return {{"type", "string"}, {"enum", split_words(inner, "|")}};
    if (type == "object") return parse_object(indent);
    if (type == "any") return Json::object();
    if (schemas_.types.contains(std::string(type))) return schema_reference(type);
    for (const ScalarType& scalar : kScalarTypes) {
      if (scalar.name != type) continue;
      Json schema{{"type", scalar.json_type}};
      if (schema["type"] == "integer") schema["format"] = "int64";
      if (!scalar.unit.empty()) schema["description"] = scalar.unit;
      return schema;
    }
    fail(type, "is not a type, or is declared further down");
    return Json::object();
  }

  std::vector<std::string_view> lines_;
  std::size_t next_ = 0;
  Json common_ = Json::object();
  ResponseSchemas schemas_;
};

}  // namespace

ResponseSchemas parse_response_schemas(std::string_view declarations) {
  return SchemaParser(declarations).parse();
}

Json schema_reference(std::string_view type) {
  return {{"$ref", fmt::format("#/components/schemas/{}", type)}};
}

}  // namespace tandemq
