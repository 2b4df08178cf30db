// The one table of names that tandemq used to have. An old command or option is refused with an
// error that gives the new one. An old setting or value is translated, with a warning if an
// operator wrote it; see old_settings.hpp. CHANGELOG.md lists the same names.
#pragma once

#include <span>
#include <string_view>

namespace tandemq {

enum class NameKind {
  command,  // the words after "tandemqctl", such as "queue list"
  option,   // an option of tandemqctl with its dashes, such as "--top"
  setting,  // a key of tandemq.conf
  value,    // the first word of a setting's value
};

struct Rename {
  NameKind kind = NameKind::command;
  std::string_view old_name;
  std::string_view new_name;  // empty if nothing replaces the old name
  // The setting that a value belongs to, or the command that an option belongs to. Empty for all.
  std::string_view scope = {};
};

std::span<const Rename> renames();

// Returns the row of an old name, or null. A row without a scope matches every `scope`.
const Rename* find_rename(NameKind kind, std::string_view old_name, std::string_view scope = {});

}  // namespace tandemq
