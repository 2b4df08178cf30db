#include "pair/keepalived_watch.hpp"

#include "tests/tidy/source.hpp"

#include <string>

#include <doctest/doctest.h>

using namespace tandemq;

namespace {

std::optional<doctor::KeepalivedFile::Instance> shipped(const std::string& more = "",
                                                        const char* role = "/run/tandemq/role") {
  const auto file = doctor::read_keepalived_file(tidy::read_file("etc/keepalived.conf.b") + more);
  return instance_for(file, {role, "", "192.0.2.10"});
}

}  // namespace

TEST_CASE("only a keepalived.conf that tracks the role file and is understood is judged") {
  REQUIRE(shipped());
  CHECK(shipped()->router_id == "10");
  CHECK_FALSE(shipped("", "/run/other/role"));
  CHECK_FALSE(shipped("include more.conf\n"));
  CHECK_FALSE(shipped("$NIC=eth0\n"));
}

TEST_CASE("keepalived needs the virtual IP, and the right interface, which runs") {
  auto instance = shipped().value();
  const auto fault = [&](const InterfaceFacts& interface, const char* vip = "192.0.2.10") {
    return fault_of(instance, vip, {interface});
  };
  const InterfaceFacts sound{"eth0", true, {"fe80::1%eth0", "192.0.2.2"}};
  CHECK(fault(sound).empty());
  CHECK(fault(sound, "192.0.2.10 192.0.2.11/24").ends_with("vip.address 192.0.2.11/24"));
  CHECK(fault({"ens3", true, {"192.0.2.2"}}).ends_with("eth0, which does not exist"));
  CHECK(fault({"eth0", false, {"192.0.2.2"}}).ends_with("is down"));
  CHECK(fault({"eth0", true, {"192.0.2.7"}}).empty());
  CHECK(fault_of(instance, "192.0.2.10", {{"eth0", true, {}}, {"eth1", true, {"192.0.2.2"}}})
            .ends_with("unicast_src_ip is on eth1"));
  instance.addresses.emplace_back("2001:DB8:0::10/64");
  CHECK(fault(sound, "192.0.2.10 2001:db8::10").empty());
}
