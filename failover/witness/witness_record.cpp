#include "failover/witness/witness_record.hpp"

#include "base/ensure.hpp"
#include "base/fmt.hpp"
#include "base/json.hpp"
#include "base/text.hpp"
#include "replication/node_state.hpp"

#include <algorithm>
#include <array>
#include <optional>
#include <utility>

namespace tandemq {
namespace {

constexpr std::size_t kMembersMax = 2;
// In the order of ReplicationMode.
constexpr std::array<std::string_view, 4> kModes = {"async", "received", "written", "flushed"};

// ---------------------------------------------------------------- text

// Reads the fields of JSON objects, and remembers the first one that is missing or invalid.
class Fields {
 public:
  const Json& child(const Json& object, const char* name, Json::value_t type) {
    static const Json kNone;
    const auto found = object.is_object() ? object.find(name) : object.end();
    if (found != object.end() && found->type() == type) return *found;
    damage(name);
    return kNone;
  }
  std::string text(const Json& object, const char* name) {
    const Json& field = child(object, name, Json::value_t::string);
    return field.is_string() ? field.get<std::string>() : std::string();
  }
  std::uint64_t number(const Json& object, const char* name) {
    const auto value = parse_number<std::uint64_t>(text(object, name));
    if (!value) damage(name);
    return value.value_or(0);
  }
  bool flag(const Json& object, const char* name) {
    const Json& field = child(object, name, Json::value_t::boolean);
    return field.is_boolean() && field.get<bool>();
  }
  void damage(const std::string& name) {
    if (damaged_.empty()) damaged_ = name;
  }
  [[nodiscard]] const std::string& damaged() const { return damaged_; }

 private:
  std::string damaged_;
};

WitnessMember parse_member(Fields& fields, const Json& json) {
  WitnessMember member;
  member.node = fields.text(json, "node");
  member.incarnation = fields.number(json, "incarnation");
  member.boot = fields.text(json, "boot");
  if (member.node.empty()) fields.damage("node");
  return member;
}

WitnessRecord parse_fields(Fields& fields, const Json& json) {
  WitnessRecord record;
  const Json& term = fields.child(json, "term", Json::value_t::object);
  record.term.counter = fields.number(term, "counter");
  record.term.node = fields.number(term, "node");
  record.primary = fields.text(json, "primary");
  for (const Json& member : fields.child(json, "insync", Json::value_t::array))
    record.insync.push_back(parse_member(fields, member));
  const std::string mode = fields.text(json, "mode");
  const auto* const known = std::find(kModes.begin(), kModes.end(), mode);
  if (known == kModes.end()) fields.damage("mode");
  record.mode = static_cast<ReplicationMode>(known - kModes.begin());
  record.renew = fields.number(json, "renew");
  record.released = fields.flag(json, "released");
  record.settled = fields.flag(json, "settled");
  if (json.contains("committed")) record.committed = fields.number(json, "committed");
  return record;
}

// Returns whether the record lists the primary first, and at most one other node.
bool is_pair(const WitnessRecord& record) {
  const auto& insync = record.insync;
  if (insync.empty() || insync.size() > kMembersMax || insync[0].node != record.primary)
    return false;
  return insync.size() == 1 || insync[1].node != record.primary;
}

std::string damaged_text(const std::string& what) {
  return fmt::format(
      "The record at the witness is damaged: {}. `tandemqctl witness init` writes a new one.",
      what);
}

// ---------------------------------------------------------------- rules

// Fails if the listed node may have lost acknowledged records through a restart or a reboot.
Result<void> check_kept(const WitnessRecord& record, const WitnessMember& listed,
                        const WitnessMember& us) {
  const bool was_standby = listed.node != record.primary || !record.settled;
  const bool in_memory = record.mode == ReplicationMode::received && was_standby;
  if (in_memory && listed.incarnation != us.incarnation)
    return failure(
        "node '{}' was restarted after it was in sync, and replication.mode = received keeps "
        "acknowledged messages in memory only",
        us.node);
  if (record.mode != ReplicationMode::flushed && listed.boot != us.boot)
    return failure(
        "node '{}' was rebooted after it was in sync, and only replication.mode = flushed has "
        "acknowledged messages on the disks of both nodes",
        us.node);
  return {};
}

Result<WitnessRecord> next_of(const WitnessRecord& record, Term ours) {
  if (record.term != ours)
    return failure(
        "node '{}' is the primary according to the witness, in term {}, and not this node in term "
        "{}",
        record.primary, record.term.counter, ours.counter);
  if (record.released) return failure("this node has released its leadership at the witness");
  ENSURE(is_pair(record), "a record is checked where it comes in");
  WitnessRecord next = record;
  ++next.renew;
  next.settled = true;
  return next;
}

}  // namespace

std::string witness_text(const WitnessRecord& record) {
  Json members = Json::array();
  for (const WitnessMember& member : record.insync)
    members.push_back(Json{{"node", member.node},
                           {"incarnation", std::to_string(member.incarnation)},
                           {"boot", member.boot}});
  return json_text({{"format", record.format},
                    {"term", Json{{"counter", std::to_string(record.term.counter)},
                                  {"node", std::to_string(record.term.node)}}},
                    {"primary", record.primary},
                    {"insync", std::move(members)},
                    {"mode", kModes.at(static_cast<std::size_t>(record.mode))},
                    {"renew", std::to_string(record.renew)},
                    {"released", record.released},
                    {"settled", record.settled},
                    {"committed", std::to_string(record.committed)}});
}

Result<WitnessRecord> parse_witness_record(std::string_view text) {
  const Json json = parse_json(text).value_or(Json());
  if (!json.is_object()) return failure(damaged_text("it is not a JSON object"));
  const auto format = json.find("format");
  if (format == json.end() || !format->is_number_unsigned() || *format == 0U)
    return failure(damaged_text("its \"format\" is missing or wrong"));
  if (*format > kWitnessFormat)
    return failure(
        "The record at the witness has format {}, and this program knows {}: the other node is "
        "newer, upgrade this one.",
        json_text(*format), kWitnessFormat);
  Fields fields;
  WitnessRecord record = parse_fields(fields, json);
  if (!fields.damaged().empty())
    return failure(damaged_text(fmt::format("its \"{}\" is missing or wrong", fields.damaged())));
  if (!is_pair(record))
    return failure(damaged_text("\"insync\" is not the primary and at most one other node"));
  return record;
}

WitnessRecord first_record(const WitnessMember& us, Term term, ReplicationMode mode) {
  WitnessRecord record;
  record.term = term;
  record.primary = us.node;
  record.insync = {us};
  record.mode = mode;
  record.settled = true;
  return record;
}

WitnessRecord claimed_record(const WitnessRecord& record, const WitnessMember& leader, Term term,
                             ReplicationMode mode) {
  WitnessRecord next = first_record(leader, term, mode);
  next.renew = record.renew + 1;
  next.settled = false;
  return next;
}

WitnessRecord heir_of(const WitnessRecord& record) {
  const WitnessMember& heir = record.insync.back();
  const Term term{record.term.counter + 1, term_number_of(heir.node)};
  return claimed_record(record, heir, term, record.mode);
}

std::optional<WitnessKey> key_to_remove(const WitnessRecord& record, const WitnessRecord& wanted) {
  const WitnessRecord heirs = heir_of(record);
  if (wanted.insync.size() > 1 || wanted.released) return std::nullopt;
  if (wanted.term == heirs.term && wanted.primary == heirs.primary) return WitnessKey::primary;
  if (wanted.term == record.term) return WitnessKey::heir;
  return std::nullopt;
}

WitnessRecord without(WitnessKey removed, const WitnessRecord& record) {
  if (removed == WitnessKey::primary) return heir_of(record);
  WitnessRecord alone = record;
  alone.insync.resize(1);
  return alone;
}

Result<WitnessRecord> claim(const WitnessRecord& record, const WitnessMember& us, Term term,
                            bool pair_here) {
  const auto listed =
      std::find_if(record.insync.begin(), record.insync.end(),
                   [&](const WitnessMember& member) { return member.node == us.node; });
  if (listed == record.insync.end())
    return failure("node '{}' is not in sync at the witness; node '{}' has gone on without it",
                   us.node, record.primary);
  const bool sure = (record.insync.size() == 1 && record.settled) || pair_here;
  if (const auto kept = sure ? Result<void>() : check_kept(record, *listed, us); !kept)
    return tl::unexpected(kept.error());
  if (term <= record.term)
    return failure("term {} is not above the witness's, {}", term.counter, record.term.counter);
  return claimed_record(record, us, term, record.mode);
}

Result<WitnessRecord> go_alone(const WitnessRecord& record, Term ours) {
  auto next = next_of(record, ours);
  if (next) next->insync.resize(1);
  return next;
}

Result<WitnessRecord> admit(const WitnessRecord& record, Term ours, const WitnessMember& standby,
                            ReplicationMode mode) {
  auto next = next_of(record, ours);
  if (!next) return next;
  if (standby.node == record.primary)
    return failure("the standby has our node.id, '{}'", standby.node);
  next->insync = {record.insync[0], standby};
  next->mode = mode;
  return next;
}

Result<WitnessRecord> renewed(const WitnessRecord& record, Term ours) {
  return next_of(record, ours);
}

Result<WitnessRecord> release(const WitnessRecord& record, Term ours) {
  auto next = next_of(record, ours);
  if (next) next->released = true;
  return next;
}

}  // namespace tandemq
