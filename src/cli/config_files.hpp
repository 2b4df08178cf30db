// ConfigFiles: files of /etc/tandemq that are written together: all of them, or none is changed.
// Called by main, its thread.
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
  // Files of the broker belong to its user, the others to the user that writes them. Root
  // trusts settings (*.conf), so these are never the broker's: its group may read them.
  Readers readers = Readers::broker;
};

class ConfigFiles {
 public:
  ConfigFiles() = default;
  ~ConfigFiles();  // Undoes what was put and not kept.
  ConfigFiles(const ConfigFiles&) = delete;
  ConfigFiles& operator=(const ConfigFiles&) = delete;

  // Each is on the disk when it returns. After an error, undo() or the destructor restores all.
  Result<void> put(const std::vector<ConfigFile>& files);
  Result<void> remove(const std::string& path);
  // Puts back what was there before.
  void undo();
  // Everything stays; what was there before is deleted.
  void keep();

 private:
  struct Change {
    std::string path;
    std::string saved_as;  // The file that was there; empty: there was none.
  };
  Result<void> make_directory_of(const std::string& path);
  Result<void> save_old_file(const std::string& path);

  std::vector<Change> changes_;
};

}  // namespace tandemq
