#include "replication/protocol_9.hpp"

#include "base/fmt.hpp"
#include "base/text.hpp"

#include <array>

namespace tandemq {
namespace {

enum Kind9 : std::uint8_t { kReadiness9 = 18, kTelemetry9 = 21, kConsole9 = 22, kFindings9 = 24 };

constexpr ByteView kRulesKey9 = "failover rules";
constexpr ByteView kVipKey9 = "virtual addresses";
constexpr ByteView kBackupsKey9 = "scheduled backups";
constexpr ByteView kSinkKey9 = "problem of ";  // The client id follows.
constexpr std::array<ByteView, 5> kPolicies9 = {"auto", "heartbeat", "gateway", "fence", "manual"};
// Version 9 recognises a blocker by its text.
constexpr std::pair<Blocker::Kind, ByteView> kBlockers9[] = {
    {Blocker::Kind::leaving, "it is shutting down"},
    {Blocker::Kind::carrier,
     "its interface in the network of vip.address has no carrier. Check interface, cable and "
     "switch"},
    {Blocker::Kind::gateway,
     "no failover.gateway responds to its pings. Check its network, or name a gateway that "
     "responds on both nodes"},
    {Blocker::Kind::unlisted,
     "the witness does not list it as in sync. Run 'tandemqctl witness show'"},
    {Blocker::Kind::rules,
     "the nodes have different failover rules (witness, policy or timeouts). Make the same change "
     "on the other node; 'tandemqctl doctor' names the settings"},
    {Blocker::Kind::vip,
     "its vip.address lacks an address of the primary. Run the same 'tandemqctl vip' command on "
     "both nodes"}};

void write_readiness_9(Writer& writer, const Readiness& readiness, const std::string& backups) {
  ByteView blocker = readiness.blocker.text;
  for (const auto& [kind, text] : kBlockers9)
    if (kind == readiness.blocker.kind) blocker = text;
  Readiness::Digests entries = readiness.settings;
  if (const auto& rules = readiness.rules)
    entries.emplace_back(kRulesKey9,
                         fmt::format("{:d}{:d}{} {} {}", rules->has_witness, rules->suspended,
                                     kPolicies9[static_cast<std::size_t>(rules->policy)],
                                     rules->heartbeat_timeout_ms, rules->replication_timeout_ms));
  entries.emplace_back(kVipKey9, readiness.vip_address);
  for (const auto& [client_id, problem] : readiness.sink_problems)
    entries.emplace_back(std::string(kSinkKey9) + client_id, problem);
  if (!backups.empty()) entries.emplace_back(kBackupsKey9, backups);
  writer.u8(kReadiness9);
  writer.varint_bytes(blocker.substr(0, kTextBytesMax));
  writer.varint(entries.size());
  for (const auto& [key, value] : entries) writer.varint_bytes(key), writer.varint_bytes(value);
  writer.u64(readiness.log_ms);
}

// Parses text such as "10heartbeat 500 2000".
NodeRules read_rules_9(ByteView text) {
  NodeRules rules;
  const ByteView first = take_word(text);
  rules.has_witness = first.starts_with('1');
  rules.suspended = first.starts_with("01") || first.starts_with("11");
  for (std::size_t i = 0; i < kPolicies9.size(); ++i)
    if (first.ends_with(kPolicies9[i])) rules.policy = static_cast<FailoverPolicy>(i);
  rules.heartbeat_timeout_ms = parse_number<std::uint64_t>(take_word(text)).value_or(0);
  rules.replication_timeout_ms = parse_number<std::uint64_t>(take_word(text)).value_or(0);
  return rules;
}

void read_readiness_9(Reader& reader, std::vector<Frame>& frames) {
  Readiness readiness;
  readiness.blocker.text = reader.varint_bytes();
  if (readiness.blocker.text.size() > kTextBytesMax) reader.fail();
  for (const auto& [kind, text] : kBlockers9)
    if (text == readiness.blocker.text) readiness.blocker.kind = kind;
  for (std::uint64_t count = reader.varint(); count > 0 && reader.ok(); --count) {
    const ByteView key = reader.varint_bytes();
    const ByteView value = reader.varint_bytes();
    if (key == kRulesKey9) {
      readiness.rules = read_rules_9(value);
    } else if (key == kVipKey9) {
      readiness.vip_address = value;
    } else if (key == kBackupsKey9) {
      frames.emplace_back(Report{Report::Kind::backups, std::string(value)});
    } else if (key.starts_with(kSinkKey9)) {
      readiness.sink_problems.emplace_back(key.substr(kSinkKey9.size()), value);
    } else {
      readiness.settings.emplace_back(key, value);
    }
  }
  readiness.log_ms = reader.u64();
  frames.emplace_back(std::move(readiness));
}

}  // namespace

void Protocol9::write(Writer& writer, const Frame& frame) {
  if (const auto* report = std::get_if<Report>(&frame)) return write_report(writer, *report);
  if (const auto* readiness = std::get_if<Readiness>(&frame))
    return write_readiness_9(writer, *readiness, backups_);
  if (!std::holds_alternative<Hello>(frame)) return write_frame(writer, frame);
  Hello hello = std::get<Hello>(frame);
  hello.acknowledged.reset();
  write_frame(writer, hello);
}

void Protocol9::write_report(Writer& writer, const Report& report) {
  using enum Report::Kind;
  const Report::Kind kind = report.kind;
  if (kind == problems || kind == visits) {
    writer.u8(kTelemetry9);
    for (const auto part : {problems, visits})
      writer.varint_bytes(part == kind ? ByteView(report.bytes) : "");
  } else if (kind == samples) {
    writer.u8(kConsole9), writer.varint_bytes(report.bytes), writer.u64(0), writer.varint(0);
  } else if (kind == console) {
    writer.u8(kConsole9), writer.varint_bytes(""), writer.bytes(report.bytes);
  } else if (kind == machine) {
    writer.u8(kFindings9), writer.varint_bytes(report.bytes);
  } else if (kind == backups) {
    backups_ = report.bytes;
  }
}

Result<std::vector<Frame>> Protocol9::read(ByteView bytes) {
  std::vector<Frame> frames;
  Reader reader(bytes);
  const auto add = [&](Report::Kind kind, ByteView part) {
    if (part.size() > Report::kBytesMax) reader.fail();
    if (!part.empty()) frames.emplace_back(Report{kind, std::string(part)});
  };
  const std::uint8_t kind = reader.u8();
  if (kind == kReadiness9) {
    read_readiness_9(reader, frames);
  } else if (kind == kTelemetry9) {
    add(Report::Kind::problems, reader.varint_bytes());
    add(Report::Kind::visits, reader.varint_bytes());
  } else if (kind == kConsole9) {  // The rest of a frame with samples is meaningless.
    add(Report::Kind::samples, reader.varint_bytes());
    if (const ByteView rest = reader.remaining(); frames.empty()) add(Report::Kind::console, rest);
  } else if (kind == kFindings9) {
    add(Report::Kind::machine, reader.varint_bytes());
  } else {
    TRY(frame, read_frame(bytes));
    frames.push_back(std::move(*frame));
    return frames;
  }
  if (!reader.done()) return failure("a frame of kind {} does not fit its length", kind);
  return frames;
}

}  // namespace tandemq
