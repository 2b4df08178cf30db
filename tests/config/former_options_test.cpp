#include "config/former_options.hpp"

#include "config/load.hpp"
#include "config/options/options.hpp"

#include <string>

#include <doctest/doctest.h>

namespace tandemq {

TEST_CASE("a file or a command line that names a former option is valid and gets a warning") {
  for (const FormerOption& option : former_options()) {
    CAPTURE(option.key);
    CHECK(option.instead.ends_with('.'));
    const std::string key(option.key);
    const LoadedConfig loaded = make_config(parse_config_text(key + " = 1\nnode.id = b\n", "f"),
                                            parse_command_line({"--" + key + "=x"}, {}));
    CHECK_FALSE(any_error(loaded.findings));
    CHECK(loaded.config.node_id == "b");
    REQUIRE(loaded.findings.size() == 2);
    for (const Finding& finding : loaded.findings) CHECK(finding.former_option);
    CHECK(loaded.findings[0].text.starts_with("f:1: remove " + key + ": "));
    CHECK(loaded.findings[1].text.starts_with("command line: remove " + key + ": "));
  }
}

TEST_CASE("no option is also a former one") {
  for (const ConfigOption& option : config_options())
    CHECK_MESSAGE(find_former_option(option.key) == nullptr, option.key);
}

}  // namespace tandemq
