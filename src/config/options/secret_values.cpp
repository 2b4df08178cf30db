#include "config/options/secret_values.hpp"

#include "config/url.hpp"

#include <algorithm>
#include <cstddef>

namespace tandemq {
namespace {

std::string hidden_after(std::string_view text, std::size_t last_shown) {
  if (last_shown == text.npos || last_shown + 1 == text.size()) return std::string(text);
  return std::string(text.substr(0, last_shown + 1)) + "(hidden)";
}

}  // namespace

std::string without_secrets(std::string_view key, std::string_view value) {
  if (key == "failover.fence_command" || key == "vip.command") return without_arguments(value);
  const bool is_url = key == "auth.http_url" || key == "witness.etcd" || key == "kubernetes.api";
  if (is_url && value.find('@') != value.npos) return hidden_after(value, value.find(':'));
  if (key != "auth.http_url") return std::string(value);
  const UrlParts url = split_url(value);
  const std::size_t secret_size = url.path.size() + url.query.size();
  return hidden_after(value, secret_size == 0 ? value.npos : value.size() - secret_size);
}

std::string without_arguments(std::string_view text) {
  return hidden_after(text, text.find_first_of(" \t:"));
}

// A password may contain any character, and a nested error may quote a part of the password again.
// So the hidden part reaches to the end of the last quotation that is followed by a reason.
std::string without_login(std::string_view message) {
  const std::size_t start = message.find('\'');
  const std::size_t colon = message.find(':', start);
  const std::size_t at = message.find('@', colon);
  if (at == message.npos || message[colon - 1] == '\'' ||
      message.find("=/", message.find('?', colon)) < at)
    return std::string(message);  // The '@' belongs to the reason, or to the path of a file.
  const std::size_t reason = message.rfind("': ");
  const std::size_t end = std::max(message.rfind('@'), reason == message.npos ? 0 : reason);
  return hidden_after(message, colon).append(message.substr(end));
}

}  // namespace tandemq
