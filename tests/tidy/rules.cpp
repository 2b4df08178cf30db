#include "tests/tidy/rules.hpp"

#include "tests/tidy/functions.hpp"

#include <algorithm>
#include <span>
#include <string_view>

namespace tandemq::tidy {
namespace {

constexpr std::size_t kFileLinesMax = 1'000;
constexpr std::size_t kFunctionLinesMax = 70;
constexpr std::size_t kLineCharactersMax = 100;

struct Banned {
  std::string_view word;
  std::string_view why;
};
constexpr std::string_view kClock = "time comes in as an Instant";
constexpr std::string_view kSocket = "sockets belong to shells";
constexpr std::string_view kThread = "threads and locks belong to shells and base/mailbox";
constexpr std::string_view kRandom = "randomness comes in as a value";
constexpr std::string_view kDisk = "files belong to shells";
constexpr std::string_view kSettings = "settings come in at construction";
constexpr Banned kBannedInPure[] = {
    {"steady_clock", kClock},   {"system_clock", kClock},   {"high_resolution_clock", kClock},
    {"clock_gettime", kClock},  {"gettimeofday", kClock},   {"time(nullptr)", kClock},
    {"std::time(", kClock},     {"asio", kSocket},          {"sys/socket.h", kSocket},
    {"netinet/in.h", kSocket},  {"sys/epoll.h", kSocket},   {"std::thread", kThread},
    {"std::jthread", kThread},  {"std::mutex", kThread},    {"std::shared_mutex", kThread},
    {"std::async", kThread},    {"thread_local", kThread},  {"condition_variable", kThread},
    {"random_device", kRandom}, {"mt19937", kRandom},       {"mt19937_64", kRandom},
    {"rand(", kRandom},         {"RAND_bytes", kRandom},    {"getrandom", kRandom},
    {"rocksdb", kDisk},         {"fopen", kDisk},           {"ifstream", kDisk},
    {"ofstream", kDisk},        {"std::filesystem", kDisk}, {"getenv", kSettings},
};

constexpr Banned kBannedInSources[] = {
    {"throw", "what can go wrong is a Result"},
    {"co_await", "g++ 12 destroys objects twice in coroutines"},
    {"co_return", "g++ 12 destroys objects twice in coroutines"},
    {"co_yield", "g++ 12 destroys objects twice in coroutines"},
};

constexpr std::string_view kSleep = "a test waits for an event, not for time";
constexpr Banned kBannedInTests[] = {
    {"sleep_for", kSleep},
    {"sleep_until", kSleep},
    {"sleep(", kSleep},
    {"usleep(", kSleep},
};

constexpr std::string_view kNotes[] = {
    "TO"
    "DO",
    "FIX"
    "ME"};  // In two parts, or found here.

Findings find_banned(const Source& source, std::span<const Banned> table) {
  Findings findings;
  for (const Banned& banned : table) {
    const std::size_t at = find_word(source.code, banned.word);
    if (at == std::string_view::npos) continue;
    findings.push_back({source.path, line_of(source.code, at),
                        std::string(banned.word) + ": " + std::string(banned.why)});
  }
  return findings;
}

std::size_t characters(std::string_view line) {
  return static_cast<std::size_t>(std::count_if(line.begin(), line.end(), [](char c) {
    return (static_cast<unsigned char>(c) & 0xC0U) != 0x80U;  // Not inside of a character.
  }));
}

}  // namespace

Findings check_limits(const Source& source) {
  Findings findings;
  const auto limit = [&](std::size_t line, const char* what, std::size_t count, std::size_t max) {
    if (count > max)
      findings.push_back(
          {source.path, line,
           std::string(what) + " " + std::to_string(count) + ", at most " + std::to_string(max)});
  };
  const std::vector<std::string_view> lines = lines_of(source.text);
  limit(0, "lines in the file:", lines.size(), kFileLinesMax);
  for (std::size_t i = 0; i < lines.size(); ++i)
    limit(i + 1, "characters in the line:", characters(lines[i]), kLineCharactersMax);
  for (const Function& function : functions_of(source))
    limit(function.first_line,
          "lines in the function:", function.last_line - function.first_line + 1,
          kFunctionLinesMax);
  return findings;
}

Findings check_header(const Source& source) {
  Findings findings;
  if (!source.is_header()) return findings;
  if (!source.text.starts_with("// "))
    findings.push_back(
        {source.path, 1, "a header begins with what it is, never does, whose it is"});
  if (source.code.find("\n#pragma once\n") == std::string::npos)
    findings.push_back({source.path, 0, "no #pragma once"});
  return findings;
}

Findings check_words(const Source& source) {
  Findings findings;
  if (!source.under("tests")) findings = find_banned(source, kBannedInSources);
  for (const std::string_view note : kNotes) {
    const std::size_t at = find_word(source.text, note);
    if (at != std::string_view::npos)
      findings.push_back({source.path, line_of(source.text, at), "do it, or make it an issue"});
  }
  return findings;
}

Findings check_pure(const Source& source) {
  Findings findings = find_banned(source, kBannedInPure);
  if (source.path == "src/base/mailbox.hpp")  // A mailbox carries values between threads.
    std::erase_if(findings,
                  [](const Finding& finding) { return finding.what.starts_with("std::mutex"); });
  return findings;
}

Findings check_test(const Source& source) {
  if (source.under("tests/e2e") || source.under("tests/bench")) return {};
  return find_banned(source, kBannedInTests);
}

}  // namespace tandemq::tidy
