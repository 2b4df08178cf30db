#include "replication/node_state.hpp"

#include "base/checksum.hpp"
#include "base/os/descriptor.hpp"
#include "base/os/files.hpp"
#include "config/text_files.hpp"

#include <algorithm>
#include <cerrno>

#include <fcntl.h>
#include <sys/types.h>

namespace tandemq {
namespace {

constexpr ByteView kFileMagic("TQNODE\0", 7);
constexpr std::uint8_t kFormat = 1;
constexpr std::size_t kHeadSize = kFileMagic.size() + 1;
constexpr std::size_t kChecksumSize = 8;
constexpr std::uint8_t kOutdatedFlag = 1;
constexpr std::uint8_t kSuspendedFlag = 2;
constexpr std::uint8_t kDuplicateFlag = 4;
constexpr mode_t kFileMode = 0640;
constexpr const char* kBootIdFile = "/proc/sys/kernel/random/boot_id";

std::string path_in(const std::string& directory) {
  return directory + "/node.state";
}

Result<void> check_seal(ByteView bytes) {
  if (bytes.size() < kHeadSize + kChecksumSize) return failure("it is cut short");
  if (!bytes.starts_with(kFileMagic)) return failure("it is not a node.state");
  const ByteView sealed = bytes.substr(0, bytes.size() - kChecksumSize);
  if (Reader(bytes.substr(sealed.size())).u64() != checksum(sealed))
    return failure("its checksum does not match");
  return {};
}

}  // namespace

void mark_installed(NodeState& state) {
  state.sync = NodeState::Sync::installed;
  state.needed_end = {};
  if (state.damage != NodeState::Damage::none) state.damage = NodeState::Damage::refilled;
}

std::string encode(const NodeState& state) {
  std::string bytes;
  Writer writer(bytes);
  writer.bytes(kFileMagic);
  writer.u8(kFormat);
  writer.varint_bytes(state.cluster);
  writer.varint_bytes(state.node);
  writer.u64(state.term_seen.counter);
  writer.u64(state.term_seen.node);
  writer.u8(static_cast<std::uint8_t>(state.role));
  writer.u8(static_cast<std::uint8_t>((state.outdated ? kOutdatedFlag : 0) |
                                      (state.witness_suspended ? kSuspendedFlag : 0) |
                                      (state.is_duplicate ? kDuplicateFlag : 0)));
  writer.u8(static_cast<std::uint8_t>(state.sync));
  const bool is_damaged = state.damage != NodeState::Damage::none;
  if (state.log_ahead != 0ms || state.is_follower || is_damaged)
    writer.u64(static_cast<std::uint64_t>(state.log_ahead.count()));
  if (state.is_follower || is_damaged) writer.u8(state.is_follower ? 1 : 0);
  if (is_damaged) writer.u8(static_cast<std::uint8_t>(state.damage));
  if (state.damage == NodeState::Damage::incomplete) {
    const Position& end = state.needed_end;
    for (const std::uint64_t field : {end.term.counter, end.term.node, end.lsn, end.chain})
      writer.u64(field);
  }
  writer.u64(checksum(bytes));
  return bytes;
}

Result<NodeState> decode_node_state(ByteView bytes) {
  TRY(intact, check_seal(bytes));
  const ByteView sealed = bytes.substr(0, bytes.size() - kChecksumSize);
  const auto format = static_cast<std::uint8_t>(sealed[kFileMagic.size()]);
  if (format != kFormat) return failure("its format is {}, of another version of tandemqd", format);
  Reader reader(sealed.substr(kHeadSize));
  NodeState state;
  state.cluster = reader.varint_bytes();
  state.node = reader.varint_bytes();
  state.term_seen.counter = reader.u64();
  state.term_seen.node = reader.u64();
  const std::uint8_t role = reader.u8();
  const std::uint8_t flags = reader.u8();
  const std::uint8_t sync = reader.u8();
  if (!reader.done()) state.log_ahead = Milliseconds(reader.u64());
  if (!reader.done()) state.is_follower = reader.u8() == 1;
  if (!reader.done()) state.damage = static_cast<NodeState::Damage>(reader.u8());
  if (state.damage == NodeState::Damage::incomplete)
    state.needed_end = {{reader.u64(), reader.u64()}, reader.u64(), reader.u64()};
  state.role = static_cast<NodeState::Role>(role);
  state.outdated = (flags & kOutdatedFlag) != 0;
  state.witness_suspended = (flags & kSuspendedFlag) != 0;
  state.is_duplicate = (flags & kDuplicateFlag) != 0;
  state.sync = static_cast<NodeState::Sync>(sync);
  const bool known = state.role <= NodeState::Role::solo &&
                     flags <= (kOutdatedFlag | kSuspendedFlag | kDuplicateFlag) &&
                     state.sync <= NodeState::Sync::installed &&
                     state.damage <= NodeState::Damage::refilled;
  if (!reader.done() || !known) return failure("its fields are not valid");
  return state;
}

Result<std::optional<NodeState>> read_node_state(const std::string& directory) {
  const std::string path = path_in(directory);
  if (is_missing(path)) return std::nullopt;
  const Result<std::string> bytes = read_text_file(path);
  if (!bytes)
    return failure(bytes.error().text + "; give data.dir and its files to the user of tandemqd");
  const Result<NodeState> state = decode_node_state(*bytes);
  if (state) return *state;
  return failure(
      "{} cannot be used: {}; if the other node is the primary, move {} aside and start this one, "
      "which gets a copy of everything; if there is no primary, remove this file alone, and this "
      "node continues with what its log says",
      path, state.error().text, directory);
}

bool is_node_state_damaged(const std::string& directory) {
  const auto file = Descriptor::open(path_in(directory), O_RDONLY);
  if (!file) return errno == EIO;
  const Result<std::string> bytes = file.read_all(kSmallFileMax);
  return bytes ? !check_seal(*bytes) : bytes.error().cause == Error::Cause::damage;
}

Result<void> write_node_state(const std::string& directory, const NodeState& state) {
  return replace_file(path_in(directory), encode(state), {kFileMode});
}

std::uint64_t term_number_of(const std::string& node) {
  return std::max<std::uint64_t>(checksum(node), 1);
}

Result<std::string> boot_id() {
  TRY(text, read_text_file(kBootIdFile));
  text->resize(std::min(text->find('\n'), text->size()));
  if (text->empty()) return failure(std::string(kBootIdFile) + " is empty");
  return std::move(*text);
}

}  // namespace tandemq
