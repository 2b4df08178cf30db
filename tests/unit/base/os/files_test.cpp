#include "base/os/files.hpp"

#include "base/os/descriptor.hpp"
#include "tests/unit/storage/store/samples.hpp"

#include <cerrno>
#include <filesystem>
#include <string>
#include <utility>

#include <doctest/doctest.h>
#include <fcntl.h>

using namespace tandemq;

TEST_CASE("a descriptor is closed once, by its last owner, and errno stays as it was") {
  auto first = Descriptor::open("/dev/null", O_RDONLY);
  const int number = first.number();
  CHECK(::fcntl(number, F_GETFD) == FD_CLOEXEC);
  Descriptor second = std::move(first);
  first = Descriptor();
  CHECK(::fcntl(number, F_GETFD) == FD_CLOEXEC);
  errno = EDOM;
  second.reset();
  const int error = errno;
  CHECK(error == EDOM);
  CHECK(second.number() == -1);
  CHECK(::fcntl(number, F_GETFD) == -1);
}

TEST_CASE("read_file() reads to the end, up to its limit") {
  const tests::TempDirectory directory;
  const std::string path = directory.path() + "/file";
  const std::string bytes((1U << 20U) + 1, 'x');
  REQUIRE(write_file(path, bytes).has_value());
  CHECK(read_file(path, bytes.size()).value().size() == bytes.size());
  CHECK(read_file(path, 1U << 20U).error().text ==
        "'" + path + "' cannot be read: it is larger than 1 MB");
  CHECK(read_file("/proc/self/statm").value().ends_with("\n"));
  CHECK(read_file("/dev/zero").error().text.ends_with("it is larger than 64 MB"));
  CHECK(read_file(directory.path()).error().text.ends_with("it is a directory"));
}

TEST_CASE("a file is never replaced through a symbolic link") {
  const tests::TempDirectory directory;
  const std::string path = directory.path() + "/file";
  const std::string victim = directory.path() + "/victim";
  REQUIRE(write_file(victim, "precious").has_value());
  std::filesystem::create_symlink(victim, path);
  std::filesystem::create_symlink(victim, path + ".new");
  CHECK_FALSE(replace_file_unsynced(path, "first", 0600).has_value());
  REQUIRE(replace_file(path, "second").has_value());
  CHECK(read_file(path).value() == "second");
  REQUIRE(replace_file_unsynced(path, "third", 0600).has_value());
  CHECK(read_file(path).value() == "third");
  CHECK(read_file(victim).value() == "precious");
  CHECK(list_directory(directory.path()).value() == FileNames{"file", "victim"});
}

TEST_CASE("a directory is listed in order, and its files are measured") {
  const tests::TempDirectory directory;
  const std::string path = directory.path();
  REQUIRE(write_file(path + "/c.sst", "123").has_value());
  REQUIRE(write_file(path + "/unfinished", "12345").has_value());
  REQUIRE(rename_file(path + "/unfinished", path + "/a.log").has_value());
  REQUIRE(make_private_directory(path + "/b").has_value());
  CHECK(list_directory(path).value() == FileNames{"a.log", "b", "c.sst"});
  CHECK(directory_bytes(path) == 8);
  CHECK(directory_bytes(path, ".sst") == 3);
  CHECK(directory_bytes(path + "/missing") == 0);
  CHECK(list_directory(path + "/missing").error().text ==
        "'" + path + "/missing' cannot be read: No such file or directory");
}
