#include "base/os/process_limits.hpp"

#include <cstddef>

#include <doctest/doctest.h>
#include <linux/capability.h>
#include <sched.h>
#include <sys/syscall.h>
#include <unistd.h>

namespace tandemq {

TEST_CASE("the available processors follow the affinity mask") {
  cpu_set_t all;
  REQUIRE(::sched_getaffinity(0, sizeof all, &all) == 0);
  CHECK(processors_available() >= 1);
  CHECK(static_cast<int>(processors_available()) <= CPU_COUNT(&all));
  const auto current = static_cast<std::size_t>(::sched_getcpu());
  cpu_set_t single_cpu;
  CPU_ZERO(&single_cpu);
  CPU_SET(current, &single_cpu);
  REQUIRE(::sched_setaffinity(0, sizeof single_cpu, &single_cpu) == 0);
  CHECK(processors_available() == 1);
  REQUIRE(::sched_setaffinity(0, sizeof all, &all) == 0);
}

TEST_CASE("CAP_NET_RAW becomes effective exactly if it is permitted") {
  __user_cap_header_struct head{_LINUX_CAPABILITY_VERSION_3, 0};
  __user_cap_data_struct data[_LINUX_CAPABILITY_U32S_3] = {};
  REQUIRE(::syscall(SYS_capget, &head, data) == 0);
  const bool is_permitted = (data[0].permitted & 1U << CAP_NET_RAW) != 0;
  data[0].effective &= ~(1U << CAP_NET_RAW);
  REQUIRE(::syscall(SYS_capset, &head, data) == 0);
  CHECK_FALSE(has_cap_net_raw().value());
  raise_cap_net_raw();
  CHECK(has_cap_net_raw().value() == is_permitted);
}

}  // namespace tandemq
