// WalEnd: the content of the file `log-end`, which says how far the log must reach. With it, open()
// can distinguish a write that was interrupted from records that were lost later.
//
//   u64 boot | u64 written | u64 synced | u64 salt | u64 checksum
//
// Wal overwrites the file after each sync, with each new segment and in check_files(). It syncs the
// file itself only at a clean stop and before a cut. So the file may be out of date, but it never
// claims too much. It lies within one sector, so a write cannot tear it. Plain value and functions;
// any thread.
#pragma once

#include "base/wire.hpp"
#include "storage/journal/record.hpp"

#include <cstdint>
#include <optional>
#include <string>

namespace tandemq {

inline constexpr const char* kWalEndFile = "log-end";
inline constexpr std::size_t kWalEndBytes = 40;

struct WalEnd {
  std::uint64_t boot = 0;  // this_boot() of the writer.
  Lsn written = 0;         // The last record that was written completely.
  Lsn synced = 0;          // The last record that was synced to disk.
  std::uint64_t salt = 0;  // The newest segment's salt, in case its header is damaged.
  bool operator==(const WalEnd&) const = default;

  // Returns the last record that the log must have: the last one written if the machine has not
  // restarted since, and otherwise the last one synced.
  [[nodiscard]] Lsn required(std::uint64_t current_boot) const {
    return boot != 0 && boot == current_boot ? written : synced;
  }
};

std::string encode_wal_end(const WalEnd& end);
std::optional<WalEnd> decode_wal_end(ByteView bytes);  // Returns nothing for damaged bytes.

// Returns a digest of the kernel's boot id, or 0 if the id is not available.
std::uint64_t this_boot();

}  // namespace tandemq
