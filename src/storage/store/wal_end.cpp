#include "storage/store/wal_end.hpp"

#include "base/checksum.hpp"

#include <fstream>

namespace tandemq {

std::string encode_wal_end(const WalEnd& end) {
  std::string bytes;
  bytes.reserve(kWalEndBytes);
  Writer writer(bytes);
  for (const std::uint64_t field : {end.boot, end.written, end.synced, end.salt}) writer.u64(field);
  writer.u64(checksum(bytes));
  return bytes;
}

std::optional<WalEnd> decode_wal_end(ByteView bytes) {
  Reader reader(bytes);
  const WalEnd end{reader.u64(), reader.u64(), reader.u64(), reader.u64()};
  return bytes == encode_wal_end(end) ? std::optional(end) : std::nullopt;
}

std::uint64_t this_boot() {
  std::string id;
  std::ifstream("/proc/sys/kernel/random/boot_id") >> id;
  return id.empty() ? 0 : checksum(id);
}

}  // namespace tandemq
