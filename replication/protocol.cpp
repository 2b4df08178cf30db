#include "replication/protocol.hpp"

#include "base/checksum.hpp"
#include "base/ensure.hpp"

#include <algorithm>
#include <array>
#include <limits>
#include <type_traits>

namespace tandemq {
namespace {

constexpr std::array<const char*, 23> kNames = {
    "Hello",         "Welcome",        "Refused",        "Records",
    "Durable",       "Ping",           "SnapshotBegin",  "SnapshotRows",
    "SnapshotTaken", "SnapshotEnd",    "StateDigest",    "Differs",
    "Outdated",      "NodeInfo",       "HandOver",       "ClientEndpoints",
    "KnownLogins",   "Readiness",      "Report",         "BridgeProbes",
    "CommandPart",   "WitnessRequest", "WitnessResponse"};
static_assert(kNames.size() == std::variant_size_v<Frame>);

// Returns the kind byte for an index of Frame. Kinds start at 1, and have gaps after 19.
constexpr std::size_t frame_kind(std::size_t index) {
  return index < 19 ? index + 1 : index == 19 ? 23 : index + 5;
}

constexpr std::size_t kBootIdBytesMax = 255;
constexpr std::size_t kKeyBytesMax = 4 + 65'535;  // u32 session | filter.
constexpr std::size_t kSaltBytesMax = 64;
constexpr std::size_t kDigestBytesMax = 1U << 20U;
constexpr std::size_t kWitnessRecordBytesMax = 4'096;
constexpr std::size_t kTermBytesMin = 10;    // One entry of the history.
constexpr std::size_t kRowBytesMin = 2;      // Two lengths.
constexpr std::size_t kStepBytesMin = 5;     // Four texts and a flag.
constexpr std::size_t kClientBytesMin = 14;  // A number, a flag and two IPv4 endpoints.
// The most entries to reserve in advance. A count costs its sender nothing, so it is not trusted.
constexpr std::uint64_t kReservedMax = 1'024;

constexpr auto kLastTable = static_cast<Table>(kTableCount - 1);

// Visits one entry of a list.
template <class F, class M>
void visit_entry(F& f, const char* field, M& m) {
  using T = std::remove_const_t<M>;
  if constexpr (std::is_same_v<T, std::pair<std::string, std::string>>) {
    f.name(field, m.first, kKeyBytesMax), f.name(field, m.second, SIZE_MAX);
  } else if constexpr (std::is_same_v<T, std::pair<std::uint64_t, FourTuple>>) {
    f.number(field, m.first), f.ends(field, m.second);
  } else if constexpr (std::is_same_v<T, BridgeProbes::Step>) {
    auto& [bridge, address, step, passed, found] = m;
    f.text(field, bridge), f.text(field, address), f.text(field, step);
    f.flag(field, passed), f.text(field, found);
  } else {
    f.number(field, m);
  }
}

// visit() lists the fields of each frame once, for both directions: `Out` writes and `In` reads.
class Out {
 public:
  // If `spliced` is not null, `writer` must append to its own bytes.
  Out(Writer& writer, SplicedBytes* spliced) : writer_(writer), spliced_(spliced) {}

  void number(const char*, std::uint64_t value) { writer_.varint(value); }
  void last_number(const char*, std::optional<std::uint64_t> value) {
    if (value) writer_.varint(*value);
  }
  void fixed(const char*, std::uint64_t value) { writer_.u64(value); }
  void flag(const char*, bool value) { writer_.u8(value ? 1 : 0); }
  template <class Enum>
  void one_of(const char*, Enum value, Enum) {
    writer_.u8(static_cast<std::uint8_t>(value));
  }
  void text(const char*, ByteView value) { writer_.varint_bytes(value.substr(0, kTextBytesMax)); }
  void name(const char*, ByteView value, std::size_t size_max) {
    ENSURE(value.size() <= size_max, "a key or a boot id has a size that the peer accepts");
    writer_.varint_bytes(value);
  }
  void term(const char*, const Term& value) {
    writer_.varint(value.counter);
    writer_.u64(value.node);
  }
  void position(const char* field, const Position& value) {
    term(field, value.term);
    writer_.varint(value.lsn);
    writer_.u64(value.chain);
  }
  // Writes whether `value` is present, and returns that.
  template <class T>
  bool has(const char* field, const std::optional<T>& value) {
    flag(field, value.has_value());
    return value.has_value();
  }
  void history(const char* field, const TermHistory& value);
  void records(const char* field, const std::vector<RecordBytes>& value);
  void ends(const char* field, const FourTuple& value) {
    flag(field, value.ours.address.is_v6);
    for (const IpEndpoint* end : {&value.ours, &value.theirs}) {
      for (std::size_t i = 0; i < end->address.size(); ++i) writer_.u8(end->address.bytes[i]);
      writer_.u16(end->port);
    }
  }
  template <class T>
  void list(const char* field, const std::vector<T>& value, std::size_t) {
    writer_.varint(value.size());
    for (const T& entry : value) visit_entry(*this, field, entry);
  }

 private:
  Writer& writer_;
  SplicedBytes* spliced_;
};

class In {
 public:
  In(Reader& reader, const SharedBytes::Owner& owner) : reader_(reader), owner_(owner) {}

  template <class Number>
  void number(const char* field, Number& value) {
    const std::uint64_t raw = reader_.varint();
    if (raw > std::numeric_limits<Number>::max()) reader_.fail();
    if (reader_.ok()) value = static_cast<Number>(raw);
    note(field);
  }
  void last_number(const char* field, std::optional<std::uint64_t>& value) {
    if (reader_.size() > 0) number(field, value.emplace());
  }
  void fixed(const char* field, std::uint64_t& value) { value = reader_.u64(), note(field); }
  void flag(const char* field, bool& value) {
    const std::uint8_t byte = reader_.u8();
    if (byte > 1) reader_.fail();
    value = byte == 1;
    note(field);
  }
  template <class Enum>
  void one_of(const char* field, Enum& value, Enum last) {
    const std::uint8_t byte = reader_.u8();
    if (byte > static_cast<std::uint8_t>(last)) reader_.fail();
    if (reader_.ok()) value = static_cast<Enum>(byte);
    note(field);
  }
  void text(const char* field, std::string& value) { name(field, value, kTextBytesMax); }
  void name(const char* field, std::string& value, std::size_t size_max) {
    const ByteView raw = reader_.varint_bytes();
    if (raw.size() > size_max) reader_.fail();
    if (reader_.ok()) value = raw;
    note(field);
  }
  void term(const char* field, Term& value) {
    value.counter = reader_.varint();
    value.node = reader_.u64();
    note(field);
  }
  void position(const char* field, Position& value) {
    term(field, value.term);
    value.lsn = reader_.varint();
    value.chain = reader_.u64();
    note(field);
  }
  template <class T>
  bool has(const char* field, std::optional<T>& value) {
    bool present = false;
    flag(field, present);
    if (present) value.emplace();
    return present;
  }
  void history(const char* field, TermHistory& value);
  void records(const char* field, std::vector<RecordBytes>& value);
  void ends(const char* field, FourTuple& value) {
    flag(field, value.ours.address.is_v6);
    value.theirs.address.is_v6 = value.ours.address.is_v6;
    for (IpEndpoint* end : {&value.ours, &value.theirs}) {
      for (std::size_t i = 0; i < end->address.size(); ++i) end->address.bytes[i] = reader_.u8();
      end->port = reader_.u16();
    }
    note(field);
  }
  template <class T>
  void list(const char* field, std::vector<T>& value, std::size_t entry_bytes_min) {
    const std::uint64_t count = reader_.varint();
    if (count > reader_.size() / entry_bytes_min) reader_.fail();
    if (reader_.ok()) value.reserve(static_cast<std::size_t>(std::min(count, kReservedMax)));
    for (std::uint64_t i = 0; reader_.ok() && i < count; ++i)
      visit_entry(*this, field, value.emplace_back());
    note(field);
  }

  // Returns the name of the first invalid field, or null.
  [[nodiscard]] const char* wrong() const { return wrong_; }

 private:
  void note(const char* field) {
    if (!reader_.ok() && wrong_ == nullptr) wrong_ = field;
  }

  Reader& reader_;
  const SharedBytes::Owner& owner_;
  const char* wrong_ = nullptr;
};

template <class F, class M>
void visit_progress(F& f, M& m) {
  auto& [snapshot, table, last_key, rows] = m;
  f.number("snapshot", snapshot);
  f.one_of("snapshot table", table, kLastTable);
  f.name("snapshot key", last_key, kKeyBytesMax);
  f.number("snapshot rows", rows);
}

template <class F, class M>
void visit_rules(F& f, M& m) {
  auto& [policy, heartbeat, replication, witness, suspended] = m;
  f.one_of("policy", policy, FailoverPolicy::manual);
  f.number("heartbeat timeout", heartbeat), f.number("replication timeout", replication);
  f.flag("has witness", witness), f.flag("suspended", suspended);
}

// Sends only the newest kTermsKept terms.
void Out::history(const char* field, const TermHistory& value) {
  const std::size_t count = std::min(value.size(), kTermsKept);
  writer_.varint(count);
  for (std::size_t i = value.size() - count; i < value.size(); ++i) {
    term(field, value[i].term);
    writer_.varint(value[i].first);
  }
}

void In::history(const char* field, TermHistory& value) {
  const std::uint64_t count = reader_.varint();
  if (count > kTermsKept || count > reader_.size() / kTermBytesMin) reader_.fail();
  TermBegin last;
  for (std::uint64_t i = 0; reader_.ok() && i < count; ++i) {
    TermBegin begin;
    term(field, begin.term);
    begin.first = reader_.varint();
    const bool rises = begin.first > last.first && (i == 0 || begin.term > last.term);
    if (!rises) reader_.fail();
    value.push_back(last = begin);
  }
  note(field);
}

void Out::records(const char*, const std::vector<RecordBytes>& value) {
  writer_.varint(value.size());
  for (const RecordBytes& record : value) {
    writer_.varint(record.size());
    for (const SharedBytes& piece : record.pieces())
      spliced_ != nullptr ? spliced_->append(piece) : writer_.bytes(piece);
  }
}

void In::records(const char* field, std::vector<RecordBytes>& value) {
  const std::uint64_t count = reader_.varint();
  if (count > reader_.size()) reader_.fail();  // Each record takes at least one byte.
  if (reader_.ok()) value.reserve(static_cast<std::size_t>(std::min(count, kReservedMax)));
  for (std::uint64_t i = 0; reader_.ok() && i < count; ++i) {
    const ByteView bytes = reader_.varint_bytes();
    value.emplace_back(owner_ ? SharedBytes(owner_, bytes) : std::string(bytes));
  }
  note(field);
}

// Visits the frames that carry state outside the log.
template <class F, class M>
void visit_unlogged(F& f, M& m) {
  using T = std::remove_const_t<M>;
  if constexpr (std::is_same_v<T, ClientEndpoints>) {
    auto& [begins, opened, closed] = m;
    f.flag("begins", begins), f.list("opened", opened, kClientBytesMin);
    f.list("closed", closed, 1);
  } else if constexpr (std::is_same_v<T, KnownLogins>) {
    auto& [begins, salt, digests] = m;
    f.flag("begins", begins), f.name("salt", salt, kSaltBytesMax);
    f.name("digests", digests, kDigestBytesMax);
  } else if constexpr (std::is_same_v<T, Readiness>) {
    auto& [blocker, settings, at, rules, vip, sinks] = m;
    f.text("blocker", blocker.text), f.one_of("blocker", blocker.kind, Blocker::Kind::vip);
    f.list("settings", settings, kRowBytesMin), f.fixed("at", at);
    if (f.has("rules", rules)) visit_rules(f, *rules);
    f.name("vip address", vip, kFrameBytesMax), f.list("sink problems", sinks, kRowBytesMin);
  } else if constexpr (std::is_same_v<T, Report>) {
    auto& [kind, bytes] = m;
    f.one_of("kind", kind, Report::Kind::flushes), f.name("bytes", bytes, Report::kBytesMax);
  } else if constexpr (std::is_same_v<T, BridgeProbes>) {
    auto& [asks, answers, steps] = m;
    f.fixed("asks", asks), f.fixed("answers", answers), f.list("steps", steps, kStepBytesMin);
  } else if constexpr (std::is_same_v<T, WitnessRequest>) {
    auto& [kind, revision, record] = m;
    f.one_of("kind", kind, WitnessRequest::Kind::remove_heir), f.fixed("revision", revision);
    f.name("record", record, kWitnessRecordBytesMax);
  } else if constexpr (std::is_same_v<T, WitnessResponse>) {
    auto& [kind, revision, record, text] = m;
    f.one_of("kind", kind, WitnessResponse::Kind::failed), f.fixed("revision", revision);
    f.name("record", record, kWitnessRecordBytesMax), f.text("text", text);
  } else {
    static_assert(std::is_same_v<T, CommandPart>);
    auto& [number, kind, bytes] = m;
    f.number("number", number), f.one_of("kind", kind, CommandPart::Kind::cancel);
    f.name("bytes", bytes, CommandPart::kBytesMax);
  }
}

// Structured bindings turn a forgotten field into a compile error.
template <class F, class M>
void visit(F& f, M& m) {
  using T = std::remove_const_t<M>;
  if constexpr (std::is_same_v<T, Hello>) {
    auto& [level, incarnation, boot, primary, outdated, paired, seen, end, tables, wants, snapshot,
           terms, acknowledged] = m;
    f.number("feature level", level), f.fixed("incarnation", incarnation);
    f.name("boot id", boot, kBootIdBytesMax), f.flag("is primary", primary);
    f.flag("outdated", outdated), f.flag("led paired", paired), f.term("term seen", seen),
        f.position("end", end);
    f.number("tables at", tables), f.flag("wants snapshot", wants);
    if (f.has("snapshot progress", snapshot)) visit_progress(f, *snapshot);
    f.history("history", terms);
    f.last_number("acknowledged", acknowledged);
  } else if constexpr (std::is_same_v<T, Welcome>) {
    auto& [level, term, method, lsn, end, committed] = m;
    f.number("feature level", level), f.term("term", term);
    f.one_of("method", method, Welcome::Method::snapshot), f.number("lsn", lsn);
    f.position("end", end), f.number("committed", committed);
  } else if constexpr (std::is_same_v<T, Refused>) {
    auto& [why, term, end, text] = m;
    f.one_of("why", why, Refused::Why::outranked), f.term("term", term);
    f.position("end", end), f.text("text", text);
  } else if constexpr (std::is_same_v<T, Records>) {
    auto& [first, committed, flush, records] = m;
    f.number("first", first), f.number("committed", committed);
    f.flag("flush", flush), f.records("records", records);
  } else if constexpr (std::is_same_v<T, Durable>) {
    auto& [received, written, flushed, ping] = m;
    f.number("received", received), f.number("written", written), f.number("flushed", flushed);
    f.number("ping", ping);
  } else if constexpr (std::is_same_v<T, Ping>) {
    auto& [committed, in_sync, number] = m;
    f.number("committed", committed), f.flag("in sync", in_sync), f.number("number", number);
  } else if constexpr (std::is_same_v<T, SnapshotBegin>) {
    auto& [snapshot, at, rows, bytes, resumed] = m;
    f.number("snapshot", snapshot), f.position("at", at), f.number("rows", rows);
    f.number("bytes", bytes), f.flag("resumed", resumed);
  } else if constexpr (std::is_same_v<T, SnapshotRows>) {
    auto& [table, rows] = m;
    f.one_of("table", table, kLastTable), f.list("rows", rows, kRowBytesMin);
  } else if constexpr (std::is_same_v<T, SnapshotTaken>) {
    f.number("rows", m.rows);
  } else if constexpr (std::is_same_v<T, SnapshotEnd>) {
    auto& [rows, checksum] = m;
    f.number("rows", rows), f.fixed("checksum", checksum);
  } else if constexpr (std::is_same_v<T, StateDigest>) {
    auto& [lsn, first, last, digest] = m;
    f.number("lsn", lsn), f.number("first session", first);
    f.number("last session", last), f.fixed("digest", digest);
  } else if constexpr (std::is_same_v<T, Differs>) {
    auto& [lsn, text] = m;
    f.number("lsn", lsn), f.text("text", text);
  } else if constexpr (std::is_same_v<T, Outdated>) {
    auto& [term, lsn] = m;
    f.term("term", term), f.number("lsn", lsn);
  } else if constexpr (std::is_same_v<T, NodeInfo>) {
    auto& [at, address, version] = m;
    f.fixed("at", at), f.one_of("address", address, NodeInfo::Address::here);
    f.text("version", version);
  } else if constexpr (std::is_same_v<T, HandOver>) {
    auto& [kind, end, text] = m;
    f.one_of("kind", kind, HandOver::Kind::declined), f.position("end", end), f.text("text", text);
  } else {
    visit_unlogged(f, m);
  }
}

template <class T>
Result<Frame> read_fields(const std::string& name, Reader& reader, In& in) {
  T fields;
  visit(in, fields);
  if (in.wrong() != nullptr)
    return failure("{}: its field '{}' is cut short or out of bounds", name, in.wrong());
  if (!reader.done()) return failure("{}: {} extra bytes at its end", name, reader.size());
  return Frame(std::move(fields));
}

template <std::size_t index = 0>
Result<Frame> read_kind(std::size_t kind, Reader& reader, In& in) {
  if constexpr (index < std::variant_size_v<Frame>) {
    if (kind != frame_kind(index)) return read_kind<index + 1>(kind, reader, in);
    return read_fields<std::variant_alternative_t<index, Frame>>(kNames[index], reader, in);
  } else {
    return failure("unknown frame kind {}", kind);
  }
}

void write_kind(Writer& writer, const Frame& frame, SplicedBytes* spliced) {
  writer.u8(static_cast<std::uint8_t>(frame_kind(frame.index())));
  Out out(writer, spliced);
  std::visit([&](const auto& fields) { visit(out, fields); }, frame);
}

}  // namespace

void write_frame(Writer& writer, const Frame& frame) {
  write_kind(writer, frame, nullptr);
}

void write_frame(SplicedBytes& bytes, const Frame& frame) {
  Writer writer(bytes.own());
  write_kind(writer, frame, &bytes);
}

Result<Frame> read_frame(ByteView bytes, const SharedBytes::Owner& owner) {
  if (bytes.empty()) return failure("the frame is empty");
  Reader reader(bytes);
  const std::size_t kind = reader.u8();
  In in(reader, owner);
  return read_kind(kind, reader, in);
}

std::uint64_t snapshot_checksum(std::uint64_t before, Table table, ByteView key, ByteView value) {
  const char number = static_cast<char>(table);
  return checksum(value, checksum(key, checksum(ByteView(&number, 1), before)));
}

}  // namespace tandemq
