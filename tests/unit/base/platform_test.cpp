#include "base/platform.hpp"

#include "tests/unit/base/platform_scope.hpp"

#include <string>

#include <doctest/doctest.h>

namespace tandemq {

TEST_CASE("advice in a container never names the tools of a host") {
  CHECK(advice_for(Advice::start_command) == "systemctl start tandemq");
  for (const Platform platform : {Platform::container, Platform::kubernetes}) {
    const tests::PlatformScope scope(platform);
    for (int i = 0; i < static_cast<int>(Advice::count); ++i) {
      const std::string text = advice_for(static_cast<Advice>(i));
      INFO(text);
      CHECK_FALSE(text.empty());
      for (const char* word :
           {"systemctl", "systemd", "journalctl", "sudo", "/etc/", "Limit", "Ambient"})
        CHECK(text.find(word) == std::string::npos);
    }
  }
}

}  // namespace tandemq
