#include "cli/container_commands.hpp"

#include "admin/commands/command.hpp"

#include "tests/unit/base/platform_scope.hpp"

#include <string>

#include <doctest/doctest.h>

namespace tandemq {

TEST_CASE("in a container, a command that needs systemd says in one line what to do instead") {
  const Json none = Json::object();
  for (const Command& command : commands()) CHECK(check_platform_supports(command.name, none));
  const tests::PlatformScope docker(Platform::container);
  int refused = 0;
  for (const Command& command : commands()) {
    const auto supported = check_platform_supports(typed_name(command), none);
    if (supported) continue;
    ++refused;
    CHECK_FALSE(is_for_broker(command));
    CHECK(supported.error().text.find('\n') == std::string::npos);
  }
  for (const char* words : {"pair add", "pair set"})
    for (const std::string_view part : find_argument(*find_command(words), "part")->allowed)
      if (!check_platform_supports(words, Json{{"part", std::string(part)}})) ++refused;
  CHECK(refused == 22);  // Every row of the table names a command.
  CHECK(check_platform_supports("backup restore", Json{{"data_dir", "/data"}}));
  CHECK(check_platform_supports("site switchover", Json{{"handover_only", true}}));
  const tests::PlatformScope pod(Platform::kubernetes);
  CHECK(check_platform_supports("restart", none).error().text ==
        "'restart' does not work in a container. Run 'kubectl rollout restart statefulset NAME'.");
}

}  // namespace tandemq
