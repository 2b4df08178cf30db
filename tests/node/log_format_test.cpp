#include "node/log_format.hpp"

#include <sstream>
#include <string>

#include <doctest/doctest.h>
#include <spdlog/logger.h>
#include <spdlog/sinks/ostream_sink.h>

namespace tandemq {

TEST_CASE("text of clients cannot begin a line of the log") {
  std::ostringstream out;
  spdlog::logger log("test", std::make_shared<spdlog::sinks::ostream_sink_st>(out));
  log.set_formatter(make_log_format());
  log.warn("client '{}' is gone", "a\n2026-01-01 00:00:00.000 info \x1b[31mb\xC3\xA4\xC2\x85");
  const std::string text = out.str();
  CHECK(text.find('\n') == text.size() - 1);
  CHECK(text.ends_with(
      "warning client 'a\\x0a2026-01-01 00:00:00.000 info \\x1b[31mb\xC3\xA4\\x85' is gone\n"));
}

TEST_CASE("a line has the time in UTC, and for the journal its priority") {
  std::ostringstream out;
  spdlog::logger log("test", std::make_shared<spdlog::sinks::ostream_sink_st>(out));
  log.set_formatter(make_log_format(true));
  log.warn("w");
  log.error("e");
  const std::string text = out.str();
  CHECK(text.starts_with("<4>20"));
  CHECK(text.find("Z warning w\n<3>20") != std::string::npos);
}

}  // namespace tandemq
