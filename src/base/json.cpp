#include "base/json.hpp"

#include "base/base64.hpp"
#include "base/utf8.hpp"

namespace tandemq {
namespace {

constexpr std::size_t kJsonDepthMax = 64;

// The library copies, compares and writes values by recursion.
bool is_nested_too_deeply(std::string_view text) {
  std::size_t depth = 0;
  bool in_string = false;
  for (std::size_t i = 0; i < text.size() && depth <= kJsonDepthMax; ++i) {
    const char c = text[i];
    if (c == '"') in_string = !in_string;
    if (in_string && c == '\\') ++i;
    if (!in_string && (c == '[' || c == '{')) ++depth;
    if (!in_string && (c == ']' || c == '}') && depth > 0) --depth;
  }
  return depth > kJsonDepthMax;
}

}  // namespace

Result<Json> parse_json(std::string_view text) {
  if (is_nested_too_deeply(text)) return failure("The JSON has more than 64 levels.");
  Json value = Json::parse(text, nullptr, false);
  if (value.is_discarded()) return failure("The text is not JSON.");
  return value;
}

bool is_json(std::string_view text) {
  return Json::accept(text);
}

std::string json_text(const Json& value, int indent) {
  return sanitize_json(value.dump(indent, ' ', false, Json::error_handler_t::replace));
}

Json json_object(std::size_t keys) {
  Json object = Json::object();
  object.get_ref<Json::object_t&>().reserve(keys);
  return object;
}

std::string text_of(const Json& object, const char* name) {
  return object.value(name, std::string());
}

Json part_of(const Json& object, const char* name) {
  return object.value(name, Json::object());
}

void put_payload(Json& object, std::string_view key, std::string_view bytes) {
  if (is_payload_utf8(bytes)) {
    object[std::string(key)] = bytes;
  } else {
    object[std::string(key) + "_base64"] = encode_base64(bytes);
  }
}

Result<std::string> get_payload(const Json& object, std::string_view key) {
  const auto text = object.find(std::string(key));
  if (text != object.end()) return text->get<std::string>();
  const auto encoded = object.find(std::string(key) + "_base64");
  if (encoded == object.end()) return std::string();
  auto bytes = decode_base64(encoded->get_ref<const std::string&>());
  if (!bytes) return failure("{}_base64 is not canonical base64.", key);
  return std::move(*bytes);
}

Json encode_error(const Error& error) {
  const char* const cause = error.cause == Error::Cause::refused       ? "refused"
                            : error.cause == Error::Cause::needs_force ? "needs_force"
                                                                       : "other";
  return Json{{"error", error.text}, {"cause", cause}};
}

Error decode_error(const Json& object) {
  Error error{text_of(object, "error")};
  const std::string cause = text_of(object, "cause");
  // An earlier version marks a refusal only by these words.
  if (cause == "refused" || (cause.empty() && error.text.starts_with("Nothing was changed. ")))
    error.cause = Error::Cause::refused;
  if (cause == "needs_force") error.cause = Error::Cause::needs_force;
  return error;
}

}  // namespace tandemq
