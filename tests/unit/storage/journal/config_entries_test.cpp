#include "storage/journal/config_entries.hpp"

#include <doctest/doctest.h>

namespace tandemq {

TEST_CASE("the newest version is the highest number, whatever blocks there are") {
  ConfigEntries entries;
  entries.apply({config_block_key(std::string(32, '\xff')), "block"});
  CHECK(entries.version() == 0);
  for (const std::uint64_t number : {256U, 255U}) entries.apply({config_version_key(number), "v"});
  CHECK(entries.version() == 256);
  CHECK_FALSE(is_config_key(config_version_key(0)));
  CHECK_FALSE(is_config_key(config_block_key("short")));
}

TEST_CASE("the digest depends on the entries alone, and a snapshot does not change") {
  ConfigEntries entries;
  entries.apply({config_version_key(1), "one"});
  const ConfigSnapshot snapshot = entries.snapshot();
  const std::uint64_t digest = entries.digest();
  entries.apply({config_version_key(1), "other"});
  CHECK(entries.digest() != digest);
  CHECK(ConfigEntries(snapshot).digest() == digest);
  CHECK(snapshot.at(0)->value == "one");
  entries.apply({config_version_key(1), ""});
  CHECK(entries.digest() == 0);
  CHECK(entries.find(config_version_key(1)) == nullptr);
}

}  // namespace tandemq
