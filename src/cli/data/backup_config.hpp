// Handles /etc/tandemq as a part of a backup: reads the directory, compares it, and replaces it as
// a whole. Used by the main thread.
#pragma once

#include "base/result.hpp"
#include "base/time.hpp"
#include "storage/recovery/backup_file.hpp"

#include <string>
#include <vector>

namespace tandemq {

inline constexpr const char* kConfigDirectory = "/etc/tandemq";

// Returns all files and directories in /etc/tandemq, or an empty list if it does not exist. Follows
// symbolic links that root owns. Fails for any other link, and for a file that cannot be read.
Result<SavedFiles> read_config_directory();
// Returns whether any of the files has more than comments and the package's include line.
bool is_configured(const SavedFiles& files);
// Returns the paths of the files that differ, or exist on one side only.
std::vector<std::string> differing_files(const SavedFiles& one, const SavedFiles& other);

// Replaces /etc/tandemq with `files`, and returns the path to which the old directory was moved. It
// builds the new directory alongside and swaps the two atomically, so root writes through no
// existing name. Directories and *.conf files belong to root, and only a file's owner may write.
Result<std::string> replace_config_directory(const SavedFiles& files, Instant now);
// Undoes replace_config_directory(): moves `old_directory` back to /etc/tandemq, and deletes the
// directory that had replaced it.
Result<void> restore_config_directory(const std::string& old_directory);

}  // namespace tandemq
