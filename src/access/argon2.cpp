#include "access/argon2.hpp"

#include "access/lines.hpp"
#include "base/fmt.hpp"
#include "base/text.hpp"

#include <memory>
#include <new>

#include <argon2.h>

namespace tandemq {
namespace {

constexpr std::uint32_t kBlocksOfLane = 8;  // The minimum KiB per lane (RFC 9106 section 3.1).

// Parses a field such as "m=123" at the start of `text`, and removes it with the comma after it.
bool parse_cost_field(std::string_view& text, char name, std::uint32_t most, std::uint32_t& out) {
  if (text.size() < 3 || text[0] != name || text[1] != '=' || text[2] == '0') return false;
  text.remove_prefix(2);
  const auto value = take_number<std::uint32_t>(text);
  if (!value || *value > most) return false;
  out = *value;
  if (text.empty()) return true;
  const bool divided = text.front() == ',';
  text.remove_prefix(1);
  return divided && !text.empty();
}

// The memory that a thread reuses for its hashes. The library wipes it after each hash.
struct WorkingMemory {
  std::unique_ptr<std::uint8_t[]> bytes;
  std::size_t size = 0;
};
thread_local WorkingMemory working_memory;

int allocate_memory(std::uint8_t** memory, std::size_t size) {
  if (size > working_memory.size) {
    working_memory = {};
    working_memory.bytes.reset(new (std::nothrow) std::uint8_t[size]);
    if (working_memory.bytes) working_memory.size = size;
  }
  *memory = working_memory.bytes.get();
  return working_memory.bytes ? ARGON2_OK : ARGON2_MEMORY_ALLOCATION_ERROR;
}

void keep_memory(std::uint8_t*, std::size_t) {}

std::uint8_t* as_input(std::string_view text) {  // The library only reads its input.
  return const_cast<std::uint8_t*>(reinterpret_cast<const std::uint8_t*>(text.data()));
}

}  // namespace

Result<Argon2Cost> parse_argon2_cost(std::string_view text) {
  Argon2Cost cost;
  std::string_view rest = text;
  if (parse_cost_field(rest, 'm', kArgon2Max.memory_kib, cost.memory_kib) &&
      parse_cost_field(rest, 't', kArgon2Max.passes, cost.passes) &&
      parse_cost_field(rest, 'p', kArgon2Max.lanes, cost.lanes) && rest.empty() &&
      cost.memory_kib >= kBlocksOfLane * cost.lanes)
    return cost;
  return failure("the Argon2id cost is {}, but must be m=8*p to {},t=1 to {},p=1 to {}",
                 in_quotes(text), kArgon2Max.memory_kib, kArgon2Max.passes, kArgon2Max.lanes);
}

std::string text_of(const Argon2Cost& cost) {
  return fmt::format("m={},t={},p={}", cost.memory_kib, cost.passes, cost.lanes);
}

std::string argon2id(std::string_view password, std::string_view salt, const Argon2Cost& cost,
                     std::size_t hash_size) {
  std::string hash(hash_size, '\0');
  argon2_context context{};
  context.out = reinterpret_cast<std::uint8_t*>(hash.data());
  context.outlen = static_cast<std::uint32_t>(hash.size());
  context.pwd = as_input(password);
  context.pwdlen = static_cast<std::uint32_t>(password.size());
  context.salt = as_input(salt);
  context.saltlen = static_cast<std::uint32_t>(salt.size());
  context.t_cost = cost.passes;
  context.m_cost = cost.memory_kib;
  context.lanes = context.threads = cost.lanes;
  context.version = ARGON2_VERSION_13;
  context.allocate_cbk = allocate_memory;
  context.free_cbk = keep_memory;
  return argon2id_ctx(&context) == ARGON2_OK ? hash : std::string();
}

}  // namespace tandemq
