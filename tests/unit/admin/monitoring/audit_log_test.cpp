#include "admin/monitoring/audit_log.hpp"

#include <filesystem>
#include <fstream>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include <doctest/doctest.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

using namespace tandemq;

namespace {

namespace fs = std::filesystem;
constexpr Instant kAt{1'700'000'000'123};

class AuditDirectory {
 public:
  AuditDirectory() { REQUIRE(mkdtemp(path_.data()) != nullptr); }
  ~AuditDirectory() { fs::remove_all(path_); }
  AuditDirectory(const AuditDirectory&) = delete;
  AuditDirectory& operator=(const AuditDirectory&) = delete;
  [[nodiscard]] std::string file(const std::string& name) const { return path_ + "/" + name; }

 private:
  std::string path_ = "/tmp/tandemq-audit-XXXXXX";
};

// While this object exists, no thread can be started, because its stack would be too large.
class NoNewThreads {
 public:
  NoNewThreads() {
    REQUIRE(pthread_getattr_default_np(&before_) == 0);
    pthread_attr_t huge;
    REQUIRE(pthread_attr_init(&huge) == 0);
    REQUIRE(pthread_attr_setstacksize(&huge, std::size_t{1} << 60U) == 0);
    REQUIRE(pthread_setattr_default_np(&huge) == 0);
  }
  ~NoNewThreads() { pthread_setattr_default_np(&before_); }
  NoNewThreads(const NoNewThreads&) = delete;
  NoNewThreads& operator=(const NoNewThreads&) = delete;

 private:
  pthread_attr_t before_{};
};

struct Warnings {
  std::size_t count() {
    const std::lock_guard lock(mutex);
    return texts.size();
  }

  std::mutex mutex;
  std::vector<std::string> texts;
};

std::unique_ptr<AuditLog> audit_to(const std::string& to, Warnings& warnings) {
  return std::make_unique<AuditLog>(
      AuditConfig{to, "json"}, "a",
      AuditLog::Callbacks{[] { return kAt; },
                          [&warnings](const std::string& text) {
                            const std::lock_guard lock(warnings.mutex);
                            warnings.texts.push_back(text);
                          }});
}

AuditEvent coming(int number) {
  AuditEvent event;
  event.at = kAt;
  event.client_id = std::to_string(number);
  return event;
}

// "connected 7", with "lost n" behind it.
std::vector<std::string> lines_in(const std::string& path) {
  std::vector<std::string> lines;
  std::ifstream file(path);
  for (std::string line; std::getline(file, line);) {
    const Json json = Json::parse(line);
    std::string text = json["event"].get<std::string>();
    if (json.contains("client")) text += " " + json["client"].get<std::string>();
    if (json.contains("lost")) text += " lost " + std::to_string(json["lost"].get<int>());
    lines.push_back(text);
  }
  return lines;
}

using Lines = std::vector<std::string>;

}  // namespace

TEST_CASE("what was put into the audit trail stands in its file, complete and in order") {
  const AuditDirectory directory;
  const std::string path = directory.file("audit.log");
  Warnings warnings;
  Lines wanted{"audit_started"};
  {
    const auto log = audit_to(path, warnings);
    REQUIRE(log->open());
    for (int i = 0; i < 5'000; ++i) {
      log->put(coming(i));
      wanted.push_back("connected " + std::to_string(i));
    }
  }
  wanted.emplace_back("audit_stopped");
  CHECK(lines_in(path) == wanted);
  struct stat status = {};
  REQUIRE(stat(path.c_str(), &status) == 0);
  CHECK((status.st_mode & 0777 & ~0640U) == 0);
  CHECK(warnings.texts.empty());
}

TEST_CASE("lines that a full disk does not take are counted, and the next one says how many") {
  Warnings warnings;
  const auto log = audit_to("/dev/full", warnings);
  REQUIRE(log->open());
  for (int i = 0; i < 10; ++i) log->put(coming(i));
  while (log->counts().lost < 11 || warnings.count() == 0) std::this_thread::yield();
  CHECK(log->counts().lines == 0);
  const std::lock_guard lock(warnings.mutex);
  REQUIRE(warnings.texts.size() == 1);
  CHECK(warnings.texts.front() ==
        "audit.destination = /dev/full: it cannot be written: No space left on device; lines are "
        "lost, and "
        "counted");
}

TEST_CASE("a reader that is too slow costs lines and not the time of those who put them in") {
  const AuditDirectory directory;
  const std::string path = directory.file("pipe");
  REQUIRE(mkfifo(path.c_str(), 0600) == 0);
  const int reader = ::open(path.c_str(), O_RDONLY | O_NONBLOCK);
  REQUIRE(reader >= 0);
  Warnings warnings;
  const std::uint64_t count = AuditLog::kWaitingMax + 5'000;
  std::string text;
  {
    auto log = audit_to(path, warnings);
    REQUIRE(log->open());
    for (std::uint64_t i = 0; i < count; ++i) log->put(coming(static_cast<int>(i)));
    CHECK(log->counts().lost >= 1);
    CHECK(log->problem() == "its destination is too slow");
    log->put_changes("anna", 2, {"acl: unset"});
    REQUIRE(::fcntl(reader, F_SETFL, 0) == 0);
    std::thread end([&log] { log.reset(); });
    std::vector<char> buffer(65'536);
    ssize_t got = 0;
    while ((got = ::read(reader, buffer.data(), buffer.size())) > 0)
      text.append(buffer.data(), static_cast<std::size_t>(got));
    end.join();
  }
  ::close(reader);
  std::ofstream(directory.file("copy")) << text;
  std::uint64_t lines = 0;
  std::uint64_t lost = 0;
  for (const std::string& line : lines_in(directory.file("copy"))) {
    ++lines;
    if (const auto at = line.find(" lost "); at != std::string::npos)
      lost += std::stoull(line.substr(at + 6));
  }
  CHECK(lost >= 1);
  CHECK(lines + lost == count + 3);  // With the first line, the change and the last line.
  CHECK(text.find("acl: unset") != std::string::npos);
}

TEST_CASE("the file is opened anew when it was moved away") {
  const AuditDirectory directory;
  const std::string path = directory.file("audit.log");
  Warnings warnings;
  auto log = audit_to(path, warnings);
  REQUIRE(log->open());
  log->put(coming(1));
  while (log->counts().lines < 2) std::this_thread::yield();
  fs::rename(path, directory.file("audit.log.1"));
  log->reopen();
  while (!fs::exists(path)) std::this_thread::yield();
  log->put(coming(2));
  log.reset();
  CHECK(lines_in(directory.file("audit.log.1")) == Lines{"audit_started", "connected 1"});
  CHECK(lines_in(path) == Lines{"connected 2", "audit_stopped"});
}

TEST_CASE("audit lines wait while no thread can be started, and that is a problem") {
  const AuditDirectory directory;
  const std::string path = directory.file("audit.log");
  Warnings warnings;
  const auto log = audit_to(path, warnings);
  {
    const NoNewThreads exhausted;
    REQUIRE(log->open());
    log->put(coming(1));
  }
  CHECK(log->problem() == "no thread can be started to write it");
  log->put(coming(2));
  while (log->counts().lines < 3) std::this_thread::yield();
  CHECK(log->problem().empty());
  CHECK(lines_in(path) == Lines{"audit_started", "connected 1", "connected 2"});
}

TEST_CASE("a file that cannot be opened stops the start with its key and name") {
  const AuditDirectory directory;
  Warnings warnings;
  const std::string path = directory.file("none/audit.log");
  const auto opened = audit_to(path, warnings)->open();
  REQUIRE_FALSE(opened);
  CHECK(opened.error().text == "audit.destination = " + path +
                                   " cannot be opened: No such file or directory; its directory "
                                   "must exist, and this user must be able to write the file");
}

TEST_CASE("with none no event of a client is kept") {
  Warnings warnings;
  const auto log = audit_to("none", warnings);
  REQUIRE(log->open());
  log->put(coming(1));
  CHECK(log->counts().lines == 0);
  CHECK_FALSE(log->active());
}
