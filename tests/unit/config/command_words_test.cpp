#include "config/command_words.hpp"

#include "tests/unit/storage/store/samples.hpp"

#include <fstream>
#include <string>
#include <vector>

#include <doctest/doctest.h>

namespace tandemq {

using tests::TempDirectory;

TEST_CASE("the text of a command is cut at blanks") {
  using Words = std::vector<std::string>;
  CHECK(parse_command("/bin/true").value() == Words{"/bin/true"});
  CHECK(parse_command("  /bin/echo  a\t-b=c ").value() == Words{"/bin/echo", "a", "-b=c"});
}

TEST_CASE("a setting without a command has no words, and an error begins with its key") {
  CHECK(parse_command("vip.command", "").value().empty());
  CHECK(parse_command("vip.command", "/bin/true").value().size() == 1);
  const auto parsed = parse_command("vip.command", "true");
  REQUIRE_FALSE(parsed.has_value());
  CHECK(parsed.error().text.starts_with("vip.command: 'true': "));
}

TEST_CASE("a command that would need a shell, or is no program, is refused in words") {
  const TempDirectory directory;
  const std::string plain = directory.path() + "/plain";
  std::ofstream(plain) << "text";
  const auto says = [](const std::string& text, const std::string& words) {
    const auto parsed = parse_command(text);
    REQUIRE_FALSE(parsed.has_value());
    CHECK_MESSAGE(parsed.error().text.find(words) != std::string::npos, parsed.error().text);
  };
  says("", "the absolute path of a program");
  says("move-ip now", "the absolute path of a program");
  says("/bin/echo 'a b'", "put anything that needs a shell into a script");
  says("/bin/echo $HOME", "without quotes, variables or wildcards");
  says("/nowhere/program x", "/nowhere/program cannot be run: No such file or directory");
  says(plain, "cannot be run: Permission denied");
}

}  // namespace tandemq
