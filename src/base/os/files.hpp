// src/base/os wraps the Linux interfaces that several layers need: descriptors, files, users,
// socket addresses and threads. Each job has one implementation, so that details such as EINTR,
// O_CLOEXEC and syncing the directory after a rename are handled in one place. Pure code does not
// use it.
//
// This header has the operations on whole files and directories. Unless a function says otherwise,
// it syncs its writes before it returns, so they survive a power loss. Errors name the path.
// Any thread, but only one at a time for each path.
#pragma once

#include "base/os/descriptor.hpp"
#include "base/os/path_owner.hpp"
#include "base/result.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

namespace tandemq {

// Returns the error "PATH cannot be ACTION: REASON", with the reason from errno.
tl::unexpected<Error> file_failure(const std::string& path, const char* action);

// Returns whether the path is known not to exist. An error such as EACCES proves nothing.
bool is_missing(const std::string& path);
// The device and the inode of a file, which identify the file for as long as it is open.
struct FileId {
  std::uint64_t device = 0;
  std::uint64_t inode = 0;  // 0 if the file is unknown.
  bool operator==(const FileId&) const = default;
};
FileId file_id(const Descriptor& file);
// Returns whether `path` is known to name no file, another file than `file`, or one with fewer than
// `size` bytes.
bool is_displaced(const FileId& file, const std::string& path, std::uint64_t size = 0);
// Returns the content of the file. Fails if it is unreadable or has more than `size_max` bytes. For
// a device or a pipe, kSmallFileMax applies too.
Result<std::string> read_file(const std::string& path, std::size_t size_max = SIZE_MAX);
// Writes `bytes` to a new file that only its owner can read, and syncs it. Fails if the path
// exists.
Result<void> write_file(const std::string& path, std::string_view bytes);

// The owner and mode of a new file. An id of -1 means the id of the calling process.
struct FileRights {
  mode_t mode = 0600;
  uid_t uid = static_cast<uid_t>(-1);
  gid_t gid = static_cast<gid_t>(-1);
};
// Writes PATH.new and renames it, so that a reader or a crash finds either the old content or the
// new one. A symbolic link at either name is replaced, not followed.
Result<void> replace_file(const std::string& path, std::string_view bytes,
                          const FileRights& rights = {});
// Writes PATH.new and renames it to `path` without a sync, so a power loss may leave the file
// empty. The umask applies to `mode`. Fails if PATH.new is a symbolic link. Root must not use it in
// another user's directory.
Result<void> replace_file_unsynced(const std::string& path, std::string_view bytes, mode_t mode);
// Gives a file that is complete and synced its final name, and syncs the directory of that name.
Result<void> rename_file(const std::string& from, const std::string& to);

using FileNames = std::vector<std::string>;
// Returns the sorted names of all entries, without "." and "..".
Result<FileNames> list_directory(const std::string& path);
// Returns the total size in bytes of the files whose name ends with `suffix`. Files that cannot be
// examined, and subdirectories, count as 0.
std::uint64_t directory_bytes(const std::string& path, std::string_view suffix = "");
// Returns the size in bytes of the file system on which the directory is, or would be created.
// Returns UINT64_MAX if the size is not known.
std::uint64_t disk_size_of(const std::string& path);
// Syncs the entries of the directory, not their content.
Result<void> sync_directory(const std::string& path);
// Copies the regular files of a directory into another one, and creates them as `writer`. Does not
// sync `to` itself. `progress` gets the bytes so far, and the total.
Result<void> copy_directory(const std::string& from, const std::string& to, const UnixUser& writer,
                            const std::function<void(std::uint64_t, std::uint64_t)>& progress);
// Creates the directory and its parents if they are missing, without a sync. A new directory is
// accessible only to its owner, because it will hold messages.
Result<void> make_private_directory(const std::string& path);
// Creates a directory for its owner only, unless it exists. Fails if it exists and is not empty.
Result<void> make_empty_directory(const std::string& path);
// Fails if an entry of the directory is a symbolic link, which RocksDB would follow.
Result<void> check_no_links(const std::string& directory);

// An append-only file. Owned by one thread.
class GrowingFile {
 public:
  // Opens the file for appending, creates it if necessary, and truncates it to `size` bytes.
  Result<void> open(const std::string& path, std::uint64_t size);
  Result<void> append(std::string_view bytes);
  // Syncs the appended bytes to disk. Fails if the file has been deleted.
  Result<void> sync();
  // Truncates the file to its size at the last sync(), removes it if that is 0, and closes it.
  void abandon();
  void close() { *this = {}; }

  [[nodiscard]] bool is_open() const { return static_cast<bool>(file_); }
  [[nodiscard]] std::uint64_t size() const { return size_; }

 private:
  std::string path_;
  Descriptor file_;
  std::uint64_t size_ = 0;
  std::uint64_t synced_ = 0;  // The size at the last sync().
};

}  // namespace tandemq
