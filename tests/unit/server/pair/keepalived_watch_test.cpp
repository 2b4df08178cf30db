#include "server/pair/keepalived_watch.hpp"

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
  CHECK(fault_of(instance, "192.0.2.10", {{"eth0", true, {}}}, false)
            .ends_with("lacks the address 192.0.2.2"));
  instance.addresses.emplace_back("2001:DB8:0::10/64");
  CHECK(fault(sound, "192.0.2.10 2001:db8::10").empty());
}

TEST_CASE("keepalived is restarted only if it stays stuck, and ever more rarely") {
  KeepalivedRestarts restarts;
  using Times = std::vector<int>;
  const auto restart_seconds = [&](int seconds, bool is_stuck, bool leads = false) {
    Times times;
    for (int poll = 1; poll <= seconds * 10; ++poll)
      if (restarts.poll(is_stuck, leads)) times.push_back(poll / 10);
    return times;
  };
  for (int round = 0; round < 10; ++round) {
    CHECK(restart_seconds(3, true, true).empty());
    CHECK(restart_seconds(1, false).empty());
  }
  CHECK(restart_seconds(472, true) == Times{2, 12, 32, 72, 152, 312, 472});
  CHECK(restart_seconds(2, false).empty());  // A new keepalived looks sound at first.
  CHECK(restart_seconds(100, true).empty());
  CHECK(restart_seconds(10, false).empty());
  CHECK(restart_seconds(15, true, true) == Times{4, 14});
}
