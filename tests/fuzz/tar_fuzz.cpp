// A header of a backup file, which root reads. The checksum is corrected first, or no input would
// get past it.
#include "base/ensure.hpp"
#include "storage/recovery/backup_file.hpp"
#include "storage/recovery/tar.hpp"

#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <string>

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace tandemq;
  constexpr std::size_t kChecksumAt = 148;
  std::string block(reinterpret_cast<const char*>(data), size);
  block.resize(kTarBlock);
  block.replace(kChecksumAt, 8, 8, ' ');
  unsigned sum = 0;
  for (const char byte : block) sum += static_cast<unsigned char>(byte);
  std::snprintf(&block[kChecksumAt], 7, "%06o", sum % 01000000);
  const auto entry = decode_tar_header(block);
  if (entry && (is_config_name(entry->name) || is_data_name(entry->name)))
    ENSURE(!entry->name.starts_with('/') &&
               ("/" + entry->name + "/").find("/../") == std::string::npos,
           "an accepted name stays below its directory");
  return 0;
}
