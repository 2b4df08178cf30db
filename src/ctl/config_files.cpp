#include "ctl/config_files.hpp"

#include "ctl/service.hpp"

#include <cerrno>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <system_error>
#include <utility>

#include <pwd.h>
#include <sys/stat.h>
#include <unistd.h>

namespace tandemq {
namespace {

namespace fs = std::filesystem;

constexpr const char* kAside = ".before-pair";
constexpr const char* kBeside = ".new";

Error cannot(const std::string& what, const std::string& path, const std::string& why) {
  return {"'" + path + "' cannot be " + what + ": " + why + "."};
}

Result<void> write_beside(const ConfigFile& file) {
  const std::string beside = file.path + kBeside;
  const bool is_open = file.readers == ConfigFile::Readers::all;
  const auto fail = [&] { return tl::unexpected(cannot("written", beside, std::strerror(errno))); };
  {
    std::ofstream stream(beside, std::ios::binary | std::ios::trunc);  // umask 0077
    stream << file.content << std::flush;
    if (!stream) return fail();
  }
  if (is_open) return ::chmod(beside.c_str(), 0644) == 0 ? Result<void>() : fail();
  if (file.readers == ConfigFile::Readers::owner) return {};
  const passwd* const user = ::getpwnam(kBrokerUser);
  if (user == nullptr)
    return failure(std::string("The user ") + kBrokerUser +
                   " is missing: the package of tandemq creates it.");
  const bool is_settings = file.path.ends_with(".conf");
  if (is_settings && ::chmod(beside.c_str(), 0640) != 0) return fail();
  const uid_t owner = is_settings ? ::geteuid() : user->pw_uid;
  return ::chown(beside.c_str(), owner, user->pw_gid) == 0 ? Result<void>() : fail();
}

}  // namespace

ConfigFiles::~ConfigFiles() {
  undo();
}

Result<void> ConfigFiles::make_folder_of(const std::string& path) {
  const fs::path folder = fs::path(path).parent_path();
  std::error_code error;
  if (fs::exists(folder, error)) return {};
  if (!fs::create_directory(folder, error) || ::chmod(folder.c_str(), 0755) != 0)
    return tl::unexpected(cannot("made", folder, error.message()));
  changes_.push_back({folder, {}});
  return {};
}

Result<void> ConfigFiles::set_aside(const std::string& path) {
  std::error_code error;
  const bool was_there = fs::exists(path, error);
  const std::string aside = was_there ? path + kAside : std::string();
  if (was_there) fs::rename(path, aside, error);
  if (error) return tl::unexpected(cannot("replaced", path, error.message()));
  changes_.push_back({path, aside});
  return {};
}

Result<void> ConfigFiles::put(const std::vector<ConfigFile>& files) {
  for (const ConfigFile& file : files) {
    Result<void> done = make_folder_of(file.path);
    if (done) done = write_beside(file);
    if (done) continue;
    for (const ConfigFile& one : files) ::unlink((one.path + kBeside).c_str());
    return done;
  }
  for (const ConfigFile& file : files) {
    if (auto done = set_aside(file.path); !done) return done;
    std::error_code error;
    fs::rename(file.path + kBeside, file.path, error);
    if (error) return tl::unexpected(cannot("written", file.path, error.message()));
  }
  return {};
}

Result<void> ConfigFiles::remove(const std::string& path) {
  std::error_code error;
  return fs::exists(path, error) ? set_aside(path) : Result<void>();
}

void ConfigFiles::undo() {
  std::error_code ignored;  // Each is tried, whatever became of the others.
  for (; !changes_.empty(); changes_.pop_back()) {
    const Change& change = changes_.back();
    fs::remove(change.path, ignored);  // A folder too, when it is empty.
    if (!change.aside.empty()) fs::rename(change.aside, change.path, ignored);
  }
}

void ConfigFiles::keep() {
  std::error_code ignored;
  for (const Change& change : std::exchange(changes_, {})) {
    if (!change.aside.empty()) fs::remove(change.aside, ignored);
  }
}

}  // namespace tandemq
