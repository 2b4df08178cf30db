#include "storage/recovery/backup_status.hpp"

#include "tests/unit/storage/recovery/history.hpp"
#include "tests/unit/storage/store/samples.hpp"

#include <string>

#include <doctest/doctest.h>

using namespace tandemq;
using namespace tandemq::tests;

TEST_CASE("a failed backup keeps the last success on record") {
  const TempDirectory directory;
  const std::string data_dir = directory.path();
  const auto read = [&] { return read_backup_status(data_dir).value().value(); };
  REQUIRE(write_backup_status(data_dir, BackupStatus{Instant{1}, "", "/mnt/a b", "7d"}));
  CHECK(read().error.empty());
  CHECK(read().succeeded_at.ms == 0);
  REQUIRE(write_backup_status(data_dir, BackupStatus{Instant{2}, "", "/m", "7d", Instant{2}, 99}));
  REQUIRE(write_backup_status(data_dir, BackupStatus{Instant{3}, "no\nroom", "/mnt/a b", "4w"}));
  const BackupStatus status = read();
  CHECK(status.at.ms == 3);
  CHECK(status.error == "no room");
  CHECK(status.directory == "/mnt/a b");
  CHECK(status.keep == "4w");
  CHECK(status.succeeded_at.ms == 2);
  CHECK(status.bytes == 99);
}
