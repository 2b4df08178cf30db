#include "bridge/bridge_text.hpp"

#include "base/checksum.hpp"
#include "base/fmt.hpp"
#include "base/text.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

namespace tandemq {
namespace {

// The keys whose value extends to the end of the line, even after a '#'.
constexpr std::string_view kFreeTextKeys[] = {
    "address", "topic", "client_id", "user", "password", "password_file", "tls.key", "state_topic"};

struct BridgeLine : KeyValueLine {
  using KeyValueLine::KeyValueLine;
  [[nodiscard]] std::string_view name() const { return trim(text, "[]"); }
  [[nodiscard]] bool has_secret() const {
    const std::string_view plain = trim(key, "# \t");
    return plain == "password" || plain == "tls.key";
  }
};

// The lines "KEY = VALUE" of each bridge, by its name.
using BridgeSections = std::map<std::string_view, std::vector<std::string>>;

// Leaves out malformed lines, which may be a password that was typed in the wrong place.
BridgeSections sections_of(std::string_view file) {
  BridgeSections sections;
  std::vector<std::string>* current = nullptr;
  for (const std::string_view each : split_lines(file)) {
    const BridgeLine line(each);
    if (line.is_heading()) {
      current = &sections[line.name()];
    } else if (current != nullptr && line.is_pair() && !line.free_text.empty()) {
      current->push_back(fmt::format("{} = {}", line.key, bridge_value(line)));
    }
  }
  return sections;
}

std::string line_for_diff(std::string_view text) {
  const BridgeLine line(text);
  if (line.has_secret()) return fmt::format("{} = (hidden)", line.key);
  if (line.key != "tls.ca" && line.key != "tls.cert") return std::string(text);
  return fmt::format("{} = (checksum {})", line.key,
                     format_hex(checksum(line.free_text, 0) & UINT32_MAX, 8));
}

// Adds the lines of `own` that `other` lacks.
void add_own_lines(std::vector<std::string>& lines, const char* sign,
                   const std::vector<std::string>& own, const std::vector<std::string>& other) {
  const std::set<std::string_view> known(other.begin(), other.end());
  for (const std::string& line : own)
    if (!known.contains(line)) lines.push_back(sign + line_for_diff(line));
}

const BridgeSettings* bridge_named(const std::vector<BridgeSettings>& all, std::string_view name) {
  const auto found = std::ranges::find(all, name, &BridgeSettings::name);
  return found == all.end() ? nullptr : &*found;
}

// Returns whether `next` connects only to servers of `before`, and trusts the same CAs.
bool has_same_servers(const BridgeSettings& next, const BridgeSettings& before) {
  return next.tls_ca == before.tls_ca &&
         std::ranges::all_of(next.addresses, [&](const BridgeAddress& address) {
           return std::ranges::count(before.addresses, address) > 0;
         });
}

// Returns the stored value of the secret `key` for the bridge `next`.
Result<std::string> stored_value(std::string_view key, const BridgeSettings& next,
                                 const BridgeSettings* before) {
  if (before != nullptr && key == "password" && !before->password.empty() &&
      !has_same_servers(next, *before))
    return failure(
        "The address or the CA of the bridge '{}' has changed, so enter its password again.",
        next.name);
  std::string_view value;
  if (before != nullptr)
    for (const std::string_view each : split_lines(before->text))
      if (const BridgeLine line(each); line.key == key) value = line.free_text;
  if (!value.empty()) return std::string(value);
  return failure("The bridge '{}' has no stored {}, so enter one.", next.name, key);
}

Result<void> check_files_of_draft(const BridgeSettings& draft, const BridgeSettings* before) {
  const auto refuse = [](const char* keys, const char* instead) {
    return failure(
        "{}: a file of the node stays in use only while the address and the CA are unchanged. {}, "
        "or run 'tandemqctl config apply --bridges' on the node.",
        keys, instead);
  };
  if (!draft.password_file.empty() &&
      (before == nullptr || draft.password_file != before->password_file ||
       !has_same_servers(draft, *before)))
    return refuse("password_file", "Enter the password itself");
  for (const BridgeAddress& address : draft.addresses) {
    if (before != nullptr && std::ranges::count(before->addresses, address) > 0) continue;
    if (!address.ca.empty() || !address.cert.empty())
      return refuse("ca, cert and key", "Upload the certificates");
    if (!address.proxy_password_file.empty())
      return refuse("proxy_password_file", "Use the proxy without a login");
  }
  return {};
}

// Returns the name of a parameter that the URL has twice, or an empty text.
std::string_view repeated_parameter(std::string_view url) {
  std::set<std::string_view> names;
  for (take_until(url, '?'); !url.empty();) {
    std::string_view parameter = take_until(url, '&');
    const std::string_view name = take_until(parameter, '=');
    if (!names.insert(name).second) return name;
  }
  return {};
}

}  // namespace

std::string_view bridge_value(const KeyValueLine& line) {
  return std::ranges::count(kFreeTextKeys, line.key) > 0 ? line.free_text : line.value();
}

bool has_bridge_secret(std::string_view text) {
  return std::ranges::any_of(split_lines(text),
                             [](std::string_view line) { return BridgeLine(line).has_secret(); });
}

std::string hide_bridge_secret(std::string_view line) {
  const BridgeLine parts(line);
  return parts.has_secret() ? fmt::format("{} = {}", parts.key, kStoredSecret) : std::string(line);
}

Result<void> check_new_bridge(const BridgeSettings& bridge) {
  std::set<std::string_view> keys;
  for (const std::string_view each : split_lines(bridge.text)) {
    const BridgeLine line(each);
    if (line.key != "address" && line.key != "topic" && !keys.insert(line.key).second)
      return failure("the bridge '{}' has the key '{}' twice: remove one of the lines", bridge.name,
                     line.key);
    if (line.key != "address") continue;
    if (const std::string_view name = repeated_parameter(line.free_text); !name.empty())
      return failure("the bridge '{}' has the parameter '{}' twice in one address", bridge.name,
                     name);
  }
  const bool has_password = !bridge.password.empty() || !bridge.password_file.empty();
  if (has_password && bridge.user.empty() && bridge.protocol != mqtt::Version::v5)
    return failure(
        "the bridge '{}' has a password but no user: add 'user', or 'protocol = 5' if the other "
        "site expects only a password",
        bridge.name);
  return {};
}

BridgesDiff diff_bridges(std::string_view before, std::string_view after) {
  BridgeSections gone = sections_of(before);
  BridgesDiff diff;
  const auto add = [&](const char* verb, std::string_view name, const std::vector<std::string>& old,
                       const std::vector<std::string>& next) {
    append_item(diff.summary, fmt::format("{} {}", verb, name), "; ");
    diff.lines.push_back(fmt::format("[{}]", name));
    const std::size_t count = diff.lines.size();
    add_own_lines(diff.lines, "- ", old, next);
    add_own_lines(diff.lines, "+ ", next, old);
    if (diff.lines.size() == count) diff.lines.emplace_back("the order of the lines has changed");
  };
  for (const auto& [name, lines] : sections_of(after)) {
    const auto old = gone.extract(name);
    if (!old) add("added", name, {}, lines);
    if (old && old.mapped() != lines) add("changed", name, old.mapped(), lines);
  }
  for (const auto& [name, lines] : gone) add("removed", name, lines, {});
  if (diff.summary.empty()) diff.summary = "no bridge has changed";
  return diff;
}

std::string with_bridge(std::string_view file, std::string_view name, std::string_view section) {
  std::string text;
  bool is_inside = false;
  for (const std::string_view each : split_lines(file)) {
    const BridgeLine line(each);
    if (line.is_heading()) is_inside = line.name() == name;
    if (is_inside && line.is_heading()) text += std::exchange(section, {});
    if (!is_inside || line.is_comment()) text += fmt::format("{}\n", each);
  }
  return text + std::string(section);
}

Result<std::string> with_stored_secrets(std::string_view text, const std::string& path,
                                        const std::string& cluster,
                                        const std::vector<BridgeSettings>& stored) {
  const TRY(bridges, parse_bridges(text, path, cluster));
  std::string filled;
  const BridgeSettings* current = nullptr;
  for (std::string_view rest = text; !rest.empty();) {
    const std::string_view each = take_until(rest, '\n');
    const BridgeLine line(each);
    if (line.is_heading()) current = bridge_named(*bridges, line.name());
    if (current == nullptr || line.is_comment() || !line.has_secret() ||
        line.free_text != kStoredSecret) {
      filled += fmt::format("{}\n", each);
      continue;
    }
    const auto value = stored_value(line.key, *current, bridge_named(stored, current->name));
    if (!value) return value;
    filled += fmt::format("{} = {}\n", line.key, *value);
  }
  if (!text.empty() && !text.ends_with('\n')) filled.pop_back();
  return filled;
}

Result<BridgeSettings> parse_bridge_draft(std::string_view text, const std::string& cluster,
                                          const std::vector<BridgeSettings>& stored) {
  const std::string place = "settings";
  auto bridges =
      with_stored_secrets(text, place, cluster, stored).and_then([&](const std::string& filled) {
        return parse_bridges(filled, place, cluster);
      });
  if (!bridges) return tl::unexpected(std::move(bridges.error()));
  if (bridges->size() != 1)
    return failure("Expected the settings of one bridge, not of {}.", bridges->size());
  BridgeSettings& draft = bridges->front();
  return check_files_of_draft(draft, bridge_named(stored, draft.name))
      .and_then([&] { return check_new_bridge(draft); })
      .map([&] { return std::move(draft); });
}

}  // namespace tandemq
