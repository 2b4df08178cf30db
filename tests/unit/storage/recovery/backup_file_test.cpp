#include "storage/recovery/backup_file.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include <doctest/doctest.h>

using namespace tandemq;

TEST_CASE("the size of a backup file is known before it is written") {
  const std::vector<TarEntry> entries = {
      {"backup.json", 1}, {"store/empty", 0}, {"store/block", 512}, {"store/more", 513}};
  std::uint64_t written = 0;
  BackupWriter writer([&](std::string_view bytes) {
    written += bytes.size();
    return Result<void>();
  });
  for (const TarEntry& entry : entries) {
    REQUIRE(writer.begin(entry));
    REQUIRE(writer.write(std::string(entry.size, 'x')));
  }
  REQUIRE(writer.finish());
  CHECK(written == backup_file_size(entries));
}
