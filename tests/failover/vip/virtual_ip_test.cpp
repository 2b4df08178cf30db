#include "failover/vip/virtual_ip.hpp"

#include "tests/store/samples.hpp"

#include <fstream>
#include <string>
#include <vector>

#include <doctest/doctest.h>

using namespace tandemq;
using namespace tandemq::failover;

namespace {

class Bed {
 public:
  Bed() { REQUIRE(ip.open()); }
  // What keepalived reads: the role and the claim.
  [[nodiscard]] std::string files() const { return content_of("role") + " " + content_of("claim"); }

  tests::TempDirectory directory;
  Instant now{1'000'000};
  std::vector<LogLine> lines;
  asio::io_context io;
  VirtualIp ip{io,
               {directory.path() + "/role", directory.path() + "/claim", ""},
               {},
               {[this] { return now; }, [this](const LogLine& line) { lines.push_back(line); }}};

 private:
  [[nodiscard]] std::string content_of(const char* name) const {
    std::ifstream file(directory.path() + "/" + name);
    std::string text;
    std::getline(file, text);
    return text;
  }
};

}  // namespace

TEST_CASE("keepalived gets the role of a node that serves, and a claim until a standby follows") {
  Bed bed;
  CHECK(bed.files() == "0 0");
  bed.ip.on_role_changed(Role::insync);
  CHECK(bed.files() == "0 0");
  bed.ip.on_role_changed(Role::promoting);
  CHECK(bed.files() == "0 50");
  bed.ip.on_role_changed(Role::solo);
  CHECK(bed.files() == "1 50");
  bed.ip.on_role_changed(Role::paired);
  CHECK(bed.files() == "1 0");
  CHECK(bed.lines.empty());
}

TEST_CASE("a node that stops leading keeps the address until its clients are gone") {
  Bed bed;
  bed.ip.on_role_changed(Role::solo);
  bed.ip.on_role_changed(Role::paired);
  bed.ip.on_role_changed(Role::demoting);
  CHECK(bed.files() == "1 0");
  bed.ip.release(false);
  CHECK(bed.files() == "0 0");
}

TEST_CASE("if the other node takes over, the address stays until that one has it") {
  Bed bed;
  bed.ip.on_role_changed(Role::solo);
  bed.ip.release(true);
  CHECK(bed.files() == "1 -50");
}

TEST_CASE("without vip.address nothing is known of it, and nothing is missed") {
  Bed bed;
  bed.ip.on_role_changed(Role::solo);
  bed.ip.watch();
  CHECK_FALSE(bed.ip.is_here());
  CHECK(bed.ip.address_gone_at().is_never());
  CHECK(bed.ip.carrier_gone_at().is_never());
}
