#include "failover/role_event.hpp"

#include "base/checksum.hpp"
#include "base/fmt.hpp"
#include "base/text.hpp"

#include <algorithm>
#include <optional>

namespace tandemq::failover {
namespace {

constexpr std::size_t kSumDigits = 16;
constexpr std::size_t kFields = 6;

// Truncates `text`, and replaces control characters, which could end a field or a line, by spaces.
std::string plain(std::string_view text) {
  std::string out(text.substr(0, kRoleTextBytesMax));
  for (char& c : out)
    if (static_cast<unsigned char>(c) < ' ') c = ' ';
  return out;
}

std::optional<RoleEvent> event_of(std::string_view line) {
  if (line.size() <= kSumDigits || line[kSumDigits] != '\t') return std::nullopt;
  const std::string_view rest = line.substr(kSumDigits + 1);
  if (line.substr(0, kSumDigits) != format_hex(checksum(rest))) return std::nullopt;
  const std::vector<std::string_view> fields = split(rest, '\t');
  if (fields.size() != kFields && fields.size() != kFields + 1) return std::nullopt;
  const auto at_ms = parse_number<std::int64_t>(fields[0]);
  const auto term = parse_number<std::uint64_t>(fields[1]);
  if (!at_ms || !term) return std::nullopt;
  RoleEvent event;
  event.at.ms = *at_ms;
  event.term = *term;
  event.from = fields[2];
  event.event = fields[3];
  event.to = fields[4];
  event.why = fields[5];
  if (fields.size() == kFields) return event;
  const auto unserved_ms = parse_number<std::int64_t>(fields[kFields]);
  if (!unserved_ms) return std::nullopt;
  event.unserved_for = Milliseconds(*unserved_ms);
  return event;
}

}  // namespace

std::string line_of(const RoleEvent& event) {
  std::string fields = fmt::format("{}\t{}", event.at.ms, event.term);
  for (const std::string* text : {&event.from, &event.event, &event.to, &event.why})
    fields += "\t" + plain(*text);
  if (event.unserved_for) fields += fmt::format("\t{}", event.unserved_for->count());
  return fmt::format("{}\t{}\n", format_hex(checksum(fields)), fields);
}

RoleEventsRead read_role_events(std::string_view text) {
  RoleEventsRead read;
  if (text.empty()) return read;
  if (!text.starts_with(kRoleEventsHead)) {
    read.damaged = 1;
    return read;
  }
  text.remove_prefix(kRoleEventsHead.size());
  while (!text.empty()) {
    const std::size_t end = text.find('\n');
    auto event = end == std::string_view::npos ? std::nullopt : event_of(text.substr(0, end));
    const auto before = std::find_if(read.events.begin(), read.events.end(), [&](const auto& one) {
      return event && event->unserved_for && one.at == event->at && one.event == event->event;
    });
    if (before != read.events.end()) {
      *before = std::move(*event);
    } else if (event) {
      read.events.push_back(std::move(*event));
    } else {
      ++read.damaged;
    }
    text.remove_prefix(end == std::string_view::npos ? text.size() : end + 1);
  }
  return read;
}

}  // namespace tandemq::failover
