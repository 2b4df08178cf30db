#include "broker/telemetry/roster.hpp"

#include "base/checksum.hpp"
#include "base/excerpt.hpp"
#include "base/text.hpp"

#include <algorithm>
#include <utility>

namespace tandemq {
namespace {

// A change is: u8 RosterChange | varint_bytes id | varint family | varint missing_since.
enum class RosterChange : std::uint8_t { put, erase, clear, clear_unknown, stops, steps_down };

constexpr std::size_t kRosterBacklogMax = 256U << 10U;  // Bytes; a copy that lacks more restarts.
constexpr std::size_t kRosterExamples = 3;
constexpr std::size_t kGeneratedRunMin = 8;
constexpr std::size_t kGeneratedLettersMin = 18;
constexpr std::size_t kMacHexDigits = 12;

std::string roster_change(RosterChange change, std::string_view id = {}, std::uint32_t family = 0,
                          Instant missing_since = {}) {
  std::string bytes;
  Writer writer(bytes);
  writer.u8(static_cast<std::uint8_t>(change));
  writer.varint_bytes(id);
  writer.varint(family);
  writer.varint(static_cast<std::uint64_t>(missing_since.ms));
  return bytes;
}

bool is_hex_in_id(char c) {
  return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'f') || (c >= 'A' && c <= 'F');
}

// Returns whether the id has six separated pairs of hex digits, or a run of 12. Up to three more
// may belong to a name, as in ESP32a1b2c3d4e5f6. UUIDs, timestamps and known generators are exempt.
bool has_mac_address(std::string_view id) {
  if (id.starts_with("auto-") || id.starts_with("paho")) return false;
  std::string shape(id);
  for (char& c : shape) c = is_hex_in_id(c) ? '0' : c == ':' || c == '_' ? '-' : c;
  if (shape.find("00-00-00-00-00-00") != std::string::npos) return true;
  if (shape.find("00000000-0000-0000-0000-000000000000") != std::string::npos) return false;
  for (std::size_t begin = 0; begin < id.size();) {
    const std::string_view run = id.substr(begin, shape.find_first_not_of('0', begin) - begin);
    const bool is_decimal = run.find_first_not_of("0123456789") == std::string_view::npos;
    if (run.size() >= kMacHexDigits && run.size() <= kMacHexDigits + (is_decimal ? 0U : 3U))
      return true;
    begin += run.size() + 1;
  }
  return false;
}

}  // namespace

// Libraries generate ids such as auto-5F0C1A2B-..., mqttjs_3fa9c01e, paho1712345678901 and
// mosq-AbCdEfGhIjKlMnOpQr. A name with a short number, such as conveyor12, is not generated.
std::uint32_t client_family(std::string_view client_id, std::string_view host,
                            std::string_view user) {
  client_id = client_id.substr(0, kExcerptMax);
  std::size_t word = 0;
  std::size_t hex_digits = 0;
  for (std::size_t i = 0; i < client_id.size(); ++i) {
    const bool is_hex = is_hex_in_id(client_id[i]);
    hex_digits = is_hex ? hex_digits + 1 : 0;
    if (!is_hex && !is_alphanumeric_or("", client_id.substr(i, 1))) word = i + 1;
    if (hex_digits < kGeneratedRunMin && i + 1 - word < kGeneratedLettersMin) continue;
    if (has_mac_address(client_id)) return 0;
    const std::uint64_t hash = checksum(client_id.substr(0, word), checksum(host, checksum(user)));
    return static_cast<std::uint32_t>(hash) | 1U;
  }
  return 0;
}

std::string Roster::Member::encode() const {
  std::string bytes;
  Writer writer(bytes);
  writer.varint(static_cast<std::uint64_t>(missing_since.ms));
  writer.varint(family);
  writer.varint(roll);
  writer.u8(stands_in ? 1 : 0);
  return bytes;
}

Roster::Member Roster::Member::decode(ByteView bytes) {
  Reader reader(bytes);
  return {Instant{static_cast<std::int64_t>(reader.varint())},
          static_cast<std::uint32_t>(reader.varint()), static_cast<std::uint32_t>(reader.varint()),
          reader.u8() != 0};
}

void Roster::note_accepted(Instant now) {
  count_.first_accepted_at = std::min(count_.first_accepted_at, now);
}

void Roster::enter(std::string_view client_id, std::uint32_t family, Instant now) {
  const std::string id = excerpt(client_id);
  const std::size_t absent = count_.awaited + count_.missing;
  const bool stands_in = family != 0 && absent > 0 && !members_.find(id);
  put(id, {{}, family, roll_, stands_in});
  if (stands_in) ++stand_ins_[family];
  if (stands_in || count_.awaited + count_.missing < absent) count_.last_return_at = now;
}

void Roster::leave(std::string_view client_id, bool has_said_goodbye, Instant now) {
  const std::string id = excerpt(client_id);
  if (has_said_goodbye || now < hold_from_) {
    erase(id);
  } else if (const auto member = members_.find(id)) {
    put(id, {{}, Member::decode(*member).family});
  }
}

bool Roster::forget(std::string_view client_id) {
  return erase(excerpt(client_id));
}

void Roster::call_roll(bool has_lost_connections) {
  count_ = {members_.size() - count_.missing, count_.awaited, count_.missing};
  if (!has_lost_connections) return;
  ++roll_;
  count_.awaited = count_.before;
  stand_ins_.clear();
}

std::vector<std::string> Roster::sweep(bool gives_up, Instant now) {
  std::vector<std::string> given_up;
  if (count_.awaited + count_.missing == 0) return given_up;
  for (const auto& [id, encoded] : next_page(swept_to_)) {
    const Member member = Member::decode(encoded);
    if (member.roll == roll_) continue;
    const bool is_missing = member.missing_since.ms != 0;
    const Milliseconds kept_for = member.family == 0 ? kMissingFor : kGeneratedMissingFor;
    if (take_stand_in(member.family) || (is_missing && now >= member.missing_since + kept_for)) {
      erase(id);
      continue;
    }
    if (!is_missing && !gives_up) continue;
    if (!is_missing) {
      given_up.push_back(id);
      put(id, {now, member.family});
    }
    if (examples_.size() < kRosterExamples && std::ranges::count(examples_, id) == 0)
      examples_.push_back(id);
    if (count_.missing > kMissingMax) erase(id);
  }
  return given_up;
}

void Roster::clear(bool is_known) {
  *this = Roster();
  is_known_ = is_known;
}

void Roster::put(const std::string& id, const Member& member) {
  if (const auto earlier = members_.put(id, member.encode())) uncount(id, Member::decode(*earlier));
  if (member.roll != roll_) ++(member.missing_since.ms != 0 ? count_.missing : count_.awaited);
  publish(roster_change(RosterChange::put, id, member.family, member.missing_since));
}

bool Roster::erase(const std::string& id) {
  const auto member = members_.erase(id);
  if (!member) return false;
  uncount(id, Member::decode(*member));
  publish(roster_change(RosterChange::erase, id));
  return true;
}

void Roster::uncount(const std::string& id, const Member& member) {
  if (member.missing_since.ms != 0) {
    --count_.missing;
    std::erase(examples_, id);
  } else if (member.roll != roll_) {
    --count_.awaited;
  } else if (member.stands_in) {
    take_stand_in(member.family);
  }
}

std::vector<PackedMap::Entry> Roster::next_page(std::optional<std::string>& from) const {
  auto page = members_.page(std::exchange(from, std::nullopt).value_or(""), kPage + 1);
  if (page.size() > kPage) {
    from = std::move(page.back().first);
    page.pop_back();
  }
  return page;
}

bool Roster::take_stand_in(std::uint32_t family) {
  const auto found = stand_ins_.find(family);
  if (found == stand_ins_.end()) return false;
  if (--found->second == 0) stand_ins_.erase(found);
  return true;
}

// ---------------------------------------------------------------- the copies

void Roster::publish(const std::string& change) {
  for (Backlog& one : backlogs_) {
    if (!one.restarts) one.changes += change;
    if (one.changes.size() > kRosterBacklogMax) one = {};
  }
}

void Roster::say(Farewell word) {
  publish(roster_change(word == Farewell::stops ? RosterChange::stops : RosterChange::steps_down));
}

std::string Roster::take_changes(Copy copy) {
  Backlog& due = backlogs_[static_cast<std::size_t>(copy)];
  if (due.restarts)
    due = {false, "", roster_change(is_known_ ? RosterChange::clear : RosterChange::clear_unknown)};
  std::string bytes = std::exchange(due.changes, {});
  if (!due.next) return bytes;
  for (const auto& [id, encoded] : next_page(due.next)) {
    const Member member = Member::decode(encoded);
    bytes += roster_change(RosterChange::put, id, member.family, member.missing_since);
  }
  return bytes;
}

void Roster::apply(ByteView changes) {
  for (Reader reader(changes); reader.size() > 0;) {
    const auto change = static_cast<RosterChange>(reader.u8());
    const ByteView id = reader.varint_bytes();
    const auto family = static_cast<std::uint32_t>(reader.varint());
    const Instant missing_since{static_cast<std::int64_t>(reader.varint())};
    if (!reader.ok()) break;
    switch (change) {
      case RosterChange::put:
        put(excerpt(id), {missing_since, family});
        break;
      case RosterChange::erase:
        forget(id);
        break;
      case RosterChange::clear:
      case RosterChange::clear_unknown:
        clear(change == RosterChange::clear);
        break;
      case RosterChange::stops:
      case RosterChange::steps_down:
        farewell_ = change == RosterChange::stops ? Farewell::stops : Farewell::steps_down;
        break;
    }
  }
}

}  // namespace tandemq
