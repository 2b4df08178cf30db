// ConfigFiles changes several files in /etc/tandemq as one transaction: unless keep() is called,
// all of them are restored. It lives on the stack of a command, in the main thread.
#pragma once

#include "base/result.hpp"

#include <cstdint>
#include <string>
#include <vector>

namespace tandemq {

struct ConfigFile {
  enum class Readers : std::uint8_t { broker, owner, all };
  std::string path;
  std::string content;
  // The users who may read the file. A `broker` file belongs to the broker's user, and the others
  // to the user who writes them. Root trusts *.conf files, so the broker never owns one, and reads
  // it through its group.
  Readers readers = Readers::broker;
};

class ConfigFiles {
 public:
  ConfigFiles() = default;
  ~ConfigFiles();  // Calls undo().
  ConfigFiles(const ConfigFiles&) = delete;
  ConfigFiles& operator=(const ConfigFiles&) = delete;

  // Writes and syncs the files, and creates a missing parent directory. After an error, undo() or
  // the destructor restores the old files.
  Result<void> put(const std::vector<ConfigFile>& files);
  // Deletes the file if it exists. undo() restores it.
  Result<void> remove(const std::string& path);
  // Reverts all changes since the last keep(), and ignores errors.
  void undo();
  // Makes the changes final, and deletes the saved copies of the old files.
  void keep();

 private:
  struct Change {
    std::string path;
    std::string saved_as;  // The path of the saved old file; empty if there was none.
  };
  Result<void> make_directory_of(const std::string& path);
  Result<void> save_old_file(const std::string& path);

  std::vector<Change> changes_;
};

}  // namespace tandemq
