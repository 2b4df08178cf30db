// config_pull: writes the version in force over this node's outdated files. The broker never writes
// to /etc, so tandemqctl does, usually as root.
//
// The broker supplies path and content, and is not trusted with either. Root uses its own rights
// only if /etc/tandemq/tandemq.conf names that path for that item, and the file is a password file,
// an ACL file, or below /etc/tandemq. Other files are written as the broker's user; for the broker
// of that configuration file, only those that it names. A symbolic link is never followed or
// replaced. Called by main.
#pragma once

#include "base/result.hpp"
#include "cli/client.hpp"

#include <optional>
#include <string>
#include <vector>

namespace tandemq {

struct PulledFiles {
  std::vector<std::string> lines;
  std::vector<std::string> errors;  // One for each file that could not be written.
};

// `discard`: edited files are replaced too. Content that no version has is saved as NAME.old.
Result<PulledFiles> pull_files(const AdminClient& client, bool discard);
// So that the files are current when a command ends. Writes failures to the standard error.
void pull_after_change(const AdminClient& client);

// Reads a regular file without following a link in its last component. No value: it is missing.
Result<std::optional<std::string>> read_plain_file(const std::string& path);
// Replaces a file that the broker reads, and keeps its owner and mode. A new file, or one that only
// root may read, is given to the broker's user. `like`: the file whose owner and mode apply.
Result<void> replace_broker_file(const std::string& path, const std::string& content,
                                 const std::string& model);

}  // namespace tandemq
