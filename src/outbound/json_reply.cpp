#include "outbound/json_reply.hpp"

#include <algorithm>
#include <cstddef>

namespace tandemq {

const Json* find_member(const Json& object, const char* name, Json::value_t type) {
  if (!object.is_object()) return nullptr;
  const auto found = object.find(name);
  return found != object.end() && found->type() == type ? &*found : nullptr;
}

std::string string_member(const Json& object, const char* name) {
  const Json* field = find_member(object, name, Json::value_t::string);
  return field == nullptr ? std::string() : field->get<std::string>();
}

Json object_member(const Json& object, const char* name) {
  const Json* field = find_member(object, name, Json::value_t::object);
  return field == nullptr ? Json::object() : *field;
}

std::string printable_reason(const Json& json, const std::string& body) {
  constexpr std::size_t kReasonMax = 200;
  std::string reason = string_member(json, "message");
  if (reason.empty()) reason = string_member(json, "error");
  if (reason.empty()) reason = body;
  reason.resize(std::min(reason.size(), kReasonMax));
  for (char& c : reason)
    if (c < ' ' || c > '~') c = '.';
  return reason;
}

}  // namespace tandemq
