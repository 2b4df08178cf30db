// ManagedFiles: polls the files that config.managed lists, and keeps the state of each group of
// them (server/shared_config/managed_items.hpp). It compares contents, because Kubernetes replaces
// a file by swapping a symbolic link further up the path. Owned by Configuration. Used by the main
// thread before the first Node exists, and then by the configuration worker. The methods block.
#pragma once

#include "access/plain_users.hpp"
#include "base/result.hpp"
#include "base/time.hpp"
#include "config/config.hpp"
#include "server/shared_config/config_history.hpp"
#include "server/shared_config/config_items.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace tandemq {

struct ManagedGroup {
  // Returns the paths of the files, for messages.
  [[nodiscard]] std::string paths() const;

  std::vector<ItemFile> files;
  std::vector<std::string> texts;  // The content of each file, at the last poll.
  std::string read_error;          // Empty if all files are readable.
  bool is_stable = false;          // Whether the last two polls had the same result.
  // The version (see stamp_of()) for which nothing is left to do until a file changes.
  std::optional<std::uint64_t> finished_for;
  Instant differs_since = Instant::never();  // Since when these texts differ from the log.
  std::string problem;                       // Empty if there is none.
};

class ManagedFiles {
 public:
  ManagedFiles();

  // Reads the files that `config` manages, and updates `groups`.
  void poll(const Config& config);
  // Returns an edit for each file of the group whose item is in the newest version; a start adds
  // the other items. Returns nothing while plain passwords remain to be hashed; the next call
  // continues. Fails if a file is unreadable, or if users.file is malformed.
  Result<std::optional<std::vector<ItemEdit>>> edits_of(const ManagedGroup& group,
                                                        const Config& config,
                                                        const ConfigHistory& history);
  // Does UserHasher::hash() on a temporary thread, whose exit frees the 19 MB that Argon2id needs.
  Result<std::optional<std::string>> hash_users(const PlainUsers& users, std::size_t hashes_max);
  // Returns the problems of all groups, or "".
  [[nodiscard]] std::string problem() const;

  std::map<std::string, ManagedGroup> groups;  // By the name of the group.

 private:
  UserHasher hasher_;
};

}  // namespace tandemq
