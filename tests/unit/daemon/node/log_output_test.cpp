#include "daemon/node/log_output.hpp"

#include <array>
#include <cstdio>
#include <string>

#include <doctest/doctest.h>

namespace tandemq {
namespace {

struct MemoryFile {
  ~MemoryFile() { std::fclose(file); }

  std::array<char, 1024> flushed{};
  std::FILE* file = ::fmemopen(flushed.data(), flushed.size(), "w");
};

}  // namespace

TEST_CASE("text of clients cannot begin a line of the log") {
  MemoryFile out;
  const Logger log(make_log_output(out.file, false));
  log.warn("client '{}' is gone", "a\n2026-01-01 00:00:00.000 info \x1b[31mb\xC3\xA4\xC2\x85");
  const std::string text = out.flushed.data();
  CHECK(text.find('\n') == text.size() - 1);
  CHECK(text.ends_with(
      "warning client 'a\\x0a2026-01-01 00:00:00.000 info \\x1b[31mb\xC3\xA4\\x85' is gone\n"));
}

TEST_CASE("a line has the time in UTC, and for the journal its priority") {
  MemoryFile out;
  const Logger log(make_log_output(out.file, true));
  log.warn("w");
  log.error("e");
  const std::string text = out.flushed.data();
  CHECK(text.starts_with("<4>20"));
  CHECK(text.find("Z warning w\n<3>20") != std::string::npos);
}

TEST_CASE("each log level suppresses exactly the lines that are less severe") {
  std::string lines;
  Logger log([&lines](LogLevel, std::string_view line) { lines += line; });
  for (const std::string_view name : kLogLevels) {
    log.set_level(log_level_of(name));
    CHECK(name_of(log.level()) == name);
    log.debug("d");
    log.info("i");
    log.warn("w");
    log.error("e{}", ' ');
  }
  CHECK(lines == "diwe diwe iwe we e ");
}

}  // namespace tandemq
