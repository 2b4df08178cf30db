// tar: the headers of a POSIX ustar archive that holds only regular files and directories. Links,
// devices and extended headers are errors, so one entry cannot redirect another. Pure functions;
// any thread.
#pragma once

#include "base/result.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace tandemq {

inline constexpr std::size_t kTarBlock = 512;

struct TarEntry {
  std::string name;        // The path, without a trailing slash.
  std::uint64_t size = 0;  // The size in bytes.
  bool is_directory = false;
  std::uint32_t mode = 0600;
  std::string user = "root";
  std::string group = "root";
  std::uint64_t modified_s = 0;  // The modification time, since the epoch.

  bool operator==(const TarEntry&) const = default;
};

// Returns the entry's 512-byte header. Fails if a name is too long, or the file has 8 GB or more.
Result<std::string> encode_tar_header(const TarEntry& entry);
// Parses a 512-byte header. Fails if it is damaged, or is not that of a regular file or directory.
Result<TarEntry> decode_tar_header(std::string_view block);
// Returns the number of zero bytes that follow a file of `size` bytes.
std::size_t tar_padding(std::uint64_t size);

}  // namespace tandemq
