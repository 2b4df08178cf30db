// Files: file and directory operations for backup, restore and archive. Each function syncs its
// writes before it returns, so they survive a power loss. Plain functions; any thread, not two at
// the same path.
#pragma once

#include "base/result.hpp"
#include "os/path_owner.hpp"

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

namespace tandemq {

Result<std::string> read_file(const std::string& path);
// The file must not exist.
Result<void> write_file(const std::string& path, std::string_view bytes);
// The owner and mode of a new file. An id of -1 leaves that of the writer.
struct FileRights {
  mode_t mode = 0600;
  uid_t uid = static_cast<uid_t>(-1);
  gid_t gid = static_cast<gid_t>(-1);
};
// Writes PATH.new and renames it, so that a crash leaves either the old content or the new one.
// A symbolic link at either name is replaced, not followed.
Result<void> replace_file(const std::string& path, std::string_view bytes,
                          const FileRights& rights = {});
// The entries of the directory, not their content.
Result<void> sync_directory(const std::string& path);
// Copies the regular files of a directory into another one, and creates them as `writer`. Does not
// sync `to` itself. `progress` gets the bytes so far, and the total.
Result<void> copy_directory(const std::string& from, const std::string& to, const UnixUser& writer,
                            const std::function<void(std::uint64_t, std::uint64_t)>& progress);
// Also creates the parents. A new directory is accessible only to its owner: it will hold messages.
Result<void> make_private_directory(const std::string& path);
// Also that it is there already, with nothing in it.
Result<void> make_empty_directory(const std::string& path);
// Fails if an entry of the directory is a symbolic link, which RocksDB would follow.
Result<void> check_no_links(const std::string& directory);

// A file that grows at its end. Owned by one thread.
class GrowingFile {
 public:
  GrowingFile() = default;
  ~GrowingFile() { close(); }
  GrowingFile(const GrowingFile&) = delete;
  GrowingFile& operator=(const GrowingFile&) = delete;

  // It is made if it does not exist, and cut to `size` bytes.
  Result<void> open(const std::string& path, std::uint64_t size);
  Result<void> append(std::string_view bytes);
  Result<void> sync();
  // As it was at the last sync(), as far as that is possible; without anything it is removed.
  void abandon();
  void close();

  [[nodiscard]] bool is_open() const { return file_ >= 0; }
  [[nodiscard]] std::uint64_t size() const { return size_; }

 private:
  [[nodiscard]] tl::unexpected<Error> error(const char* what) const;

  std::string path_;
  int file_ = -1;
  std::uint64_t size_ = 0;
  std::uint64_t synced_ = 0;  // Of it.
};

}  // namespace tandemq
