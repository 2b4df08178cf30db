// Handles /etc/tandemq as a part of a backup: reads the directory, compares it, and replaces it as
// a whole. Used by the main thread.
#pragma once

#include "base/result.hpp"
#include "base/time.hpp"
#include "recovery/backup_file.hpp"

#include <string>
#include <vector>

namespace tandemq {

inline constexpr const char* kConfigDirectory = "/etc/tandemq";

// Returns all files and directories, or nothing if kConfigDirectory does not exist. A link of root
// counts as its target. Fails for a link of another user, and for a file that cannot be read.
Result<SavedFiles> read_config_directory();
// Returns whether a file has more than comments and the package's include line.
bool is_configured(const SavedFiles& files);
// Returns the paths of the files that differ, or exist on one side only.
std::vector<std::string> differing_files(const SavedFiles& one, const SavedFiles& other);

// Builds a new directory beside kConfigDirectory and exchanges the two in one step, so root writes
// through no existing name. Directories and *.conf files belong to root, and only a file's owner
// may write. Returns the new path of the old directory.
Result<std::string> replace_config_directory(const SavedFiles& files, Instant now);
// Undoes replace_config_directory().
Result<void> restore_config_directory(const std::string& old_directory);

}  // namespace tandemq
