#include "base/os/files.hpp"

#include "base/fmt.hpp"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <system_error>
#include <tuple>
#include <vector>

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

namespace tandemq {
namespace {

namespace fs = std::filesystem;

constexpr mode_t kDirectoryMode = 0700;

Result<void> create_file(const std::string& path, std::string_view bytes,
                         const FileRights* rights) {
  const auto file = Descriptor::open(path, O_WRONLY | O_CREAT | O_EXCL);
  if (!file) return file_failure(path, "created");
  if (rights != nullptr && (::fchown(file.number(), rights->uid, rights->gid) != 0 ||
                            ::fchmod(file.number(), rights->mode) != 0))
    return file_failure(path, "given its owner and mode");
  if (!file.write_all(bytes)) return file_failure(path, "written");
  if (::fsync(file.number()) != 0) return file_failure(path, "synced to disk");
  return {};
}

Result<void> copy_file(const std::string& from, const std::string& to, const UnixUser& writer,
                       const std::function<void(std::uint64_t)>& copied) {
  constexpr std::size_t kChunk = 1U << 20U;
  const auto source = Descriptor::open(from, O_RDONLY | O_NOFOLLOW);
  if (!source) return file_failure(from, "read");
  const ActingAs acting(writer);
  const auto target = Descriptor::open(to, O_WRONLY | O_CREAT | O_EXCL);
  if (!target) return file_failure(to, "created");
  std::vector<char> chunk(kChunk);
  while (true) {
    const ssize_t count = ::read(source.number(), chunk.data(), chunk.size());
    if (count < 0) return file_failure(from, "read");
    if (count == 0) break;
    const auto size = static_cast<std::size_t>(count);
    if (!target.write_all({chunk.data(), size})) return file_failure(to, "written");
    copied(size);
  }
  if (::fsync(target.number()) != 0) return file_failure(to, "synced to disk");
  return {};
}

}  // namespace

tl::unexpected<Error> file_failure(const std::string& path, const char* action) {
  const char* const reason = std::strerror(errno);
  return failure("{} cannot be {}: {}", path, action, reason);
}

bool is_missing(const std::string& path) {
  std::error_code error;
  return fs::status(path, error).type() == fs::file_type::not_found;
}

FileId file_id(const Descriptor& file) {
  struct statx held = {};
  if (::statx(file.number(), "", AT_EMPTY_PATH, STATX_INO, &held) != 0) return {};
  return {makedev(held.stx_dev_major, held.stx_dev_minor), held.stx_ino};
}

// Unlike stat(), this asks for no times, which would make the next write update the inode.
bool is_displaced(const FileId& file, const std::string& path, std::uint64_t size) {
  struct statx named = {};
  if (::statx(AT_FDCWD, path.c_str(), 0, STATX_INO | STATX_SIZE, &named) != 0)
    return errno == ENOENT || errno == ENOTDIR;
  const FileId found{makedev(named.stx_dev_major, named.stx_dev_minor), named.stx_ino};
  return (file.inode != 0 && found != file) || named.stx_size < size;
}

Result<std::string> read_file(const std::string& path, std::size_t size_max) {
  const auto file = Descriptor::open(path, O_RDONLY);
  Result<std::string> bytes = file ? file.read_all(size_max) : failure(std::strerror(errno));
  if (!bytes) return failure("'{}' cannot be read: {}", path, bytes.error().text);
  return bytes;
}

Result<void> write_file(const std::string& path, std::string_view bytes) {
  return create_file(path, bytes, nullptr);
}

Result<void> replace_file(const std::string& path, std::string_view bytes,
                          const FileRights& rights) {
  const std::string next = path + ".new";
  ::unlink(next.c_str());
  Result<void> done = create_file(next, bytes, &rights);
  if (done && ::rename(next.c_str(), path.c_str()) != 0) done = file_failure(path, "replaced");
  if (!done) ::unlink(next.c_str());
  return done.and_then([&] { return sync_directory(parent_directory(path)); });
}

Result<void> replace_file_unsynced(const std::string& path, std::string_view bytes, mode_t mode) {
  const std::string next = path + ".new";
  if (auto file = Descriptor::open(next, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW, mode);
      !file || !file.write_all(bytes))
    return file_failure(next, "written");
  if (::rename(next.c_str(), path.c_str()) != 0) return file_failure(path, "replaced");
  return {};
}

Result<void> rename_file(const std::string& from, const std::string& to) {
  if (::rename(from.c_str(), to.c_str()) != 0) return file_failure(to, "created");
  return sync_directory(parent_directory(to));
}

Result<FileNames> list_directory(const std::string& path) {
  FileNames names;
  std::error_code error;
  for (fs::directory_iterator entry(path, error), end; !error && entry != end;
       entry.increment(error))
    names.push_back(entry->path().filename());
  if (error) return failure("'{}' cannot be read: {}", path, error.message());
  std::ranges::sort(names);
  return names;
}

std::uint64_t directory_bytes(const std::string& path, std::string_view suffix) {
  std::uint64_t total = 0;
  for (const std::string& name : list_directory(path).value_or(FileNames())) {
    std::error_code error;
    const std::uint64_t bytes = fs::file_size(fmt::format("{}/{}", path, name), error);
    if (!error && name.ends_with(suffix)) total += bytes;
  }
  return total;
}

std::uint64_t disk_size_of(const std::string& path) {
  std::error_code error;
  const std::uint64_t bytes = fs::space(path, error).capacity;
  if (error && parent_directory(path) != path) return disk_size_of(parent_directory(path));
  return error || bytes == 0 ? UINT64_MAX : bytes;
}

Result<void> sync_directory(const std::string& path) {
  const auto directory = Descriptor::open(path, O_RDONLY | O_DIRECTORY);
  if (!directory) return file_failure(path, "opened");
  if (::fsync(directory.number()) != 0) return file_failure(path, "synced to disk");
  return {};
}

Result<void> copy_directory(const std::string& from, const std::string& to, const UnixUser& writer,
                            const std::function<void(std::uint64_t, std::uint64_t)>& progress) {
  const TRY(names, list_directory(from));
  const std::uint64_t total = directory_bytes(from);
  std::uint64_t done = 0;
  for (const std::string& name : *names) {
    const std::string source = fmt::format("{}/{}", from, name);
    std::error_code error;
    const bool is_regular = fs::is_regular_file(source, error);
    if (error) return failure("{} cannot be copied to {}: {}", from, to, error.message());
    if (!is_regular) continue;
    const auto copied =
        copy_file(source, fmt::format("{}/{}", to, name), writer, [&](std::uint64_t bytes) {
          done += bytes;
          progress(done, total);
        });
    if (!copied) return copied;
  }
  return {};
}

Result<void> make_private_directory(const std::string& path) {
  std::error_code error;
  const fs::path parent = fs::path(path).parent_path();
  if (!parent.empty()) fs::create_directories(parent, error);
  if (error) return failure("{} cannot be created: {}", path, error.message());
  if (::mkdir(path.c_str(), kDirectoryMode) == 0 || fs::is_directory(path, error)) return {};
  return file_failure(path, "created");
}

Result<void> make_empty_directory(const std::string& path) {
  if (auto made = make_private_directory(path); !made) return made;
  std::error_code error;
  const bool empty = fs::is_empty(path, error);
  if (error) return failure("{} cannot be read: {}", path, error.message());
  if (!empty) return failure("{} is not empty: choose a directory that does not exist yet", path);
  return {};
}

Result<void> check_no_links(const std::string& directory) {
  // Opening the store reports a directory that cannot be read.
  for (const std::string& name : list_directory(directory).value_or(FileNames()))
    if (std::error_code ignored; fs::is_symlink(fmt::format("{}/{}", directory, name), ignored))
      return failure("{}/{} is a symbolic link, which a store must not contain", directory, name);
  return {};
}

// ---------------------------------------------------------------- GrowingFile

Result<void> GrowingFile::open(const std::string& path, std::uint64_t size) {
  close();
  path_ = path;
  file_ = Descriptor::open(path, O_WRONLY | O_CREAT | O_APPEND);
  if (!file_) return file_failure(path_, "opened");
  size_ = synced_ = size;
  if (::ftruncate(file_.number(), static_cast<off_t>(size)) != 0)
    return file_failure(path_, "written");
  return {};
}

Result<void> GrowingFile::append(std::string_view bytes) {
  if (!file_.write_all(bytes)) return file_failure(path_, "written");
  size_ += bytes.size();
  return {};
}

Result<void> GrowingFile::sync() {
  if (synced_ == size_) return {};
  if (::fdatasync(file_.number()) != 0) return file_failure(path_, "synced to disk");
  if (struct stat found = {}; ::fstat(file_.number(), &found) == 0 && found.st_nlink == 0)
    return failure(path_ + " was deleted while it was written");
  synced_ = size_;
  return {};
}

// If the truncation fails, readers will reject the remainder as an incomplete record.
void GrowingFile::abandon() {
  if (!file_) return;
  if (synced_ == 0) ::unlink(path_.c_str());
  if (synced_ > 0) std::ignore = ::ftruncate(file_.number(), static_cast<off_t>(synced_));
  close();
}

}  // namespace tandemq
