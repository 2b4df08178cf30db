// config_edit: how a handler reads and changes the shared configuration
// (server/shared_config/config_items.hpp).
//
// To read an item, call read_config(), and then item() of the result.
//
// To change items, give the command Place::primary, Response::rows and the arguments kDryRun,
// kIfVersion and kAuthor of command_table.hpp. Its handler calls edit_config():
//
//   return edit_config(admin, arguments, [line](const ConfigView& view) {
//     return view.item("acl").map([&](const ItemContent& old) {
//       return ConfigEdits{{{"acl", make_content((old ? *old : "") + line)}}};
//     });
//   }).map(single_page);
//
// ConfigService runs one editor at a time, each on the newest version, so two edits never overwrite
// each other. Do slow work, such as hashing a password, before the call. The editor may still run
// after a timeout, so it must capture by value.
//
// The functions block, and are for any thread but the core's.
#pragma once

#include "base/json.hpp"
#include "base/result.hpp"
#include "base/time.hpp"
#include "config/config.hpp"
#include "server/shared_config/config_history.hpp"
#include "storage/journal/config_entries.hpp"

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace tandemq {

struct AdminContext;

// The configuration at one moment. An immutable value; any thread.
struct ConfigView {
  Config active;  // The settings in effect.
  // This node's own settings, which the log has not overridden. owner_note() needs these.
  std::shared_ptr<const Config> own;
  ConfigHistory history;

  // Returns the item's content in the newest version, or null if it is unset. Fails if this node
  // has no version yet, or has lost a part of the content.
  [[nodiscard]] Result<ItemContent> item(std::string_view name) const;
};

// The parts of a ConfigView that the core thread can hand over without decoding the history.
struct ConfigSources {
  Config active;
  std::shared_ptr<const Config> own;
  ConfigSnapshot entries;
};

struct ConfigEdits {
  std::vector<ItemEdit> items;
  std::vector<std::string> notes{};  // Lines for the operator that follow the diff.
  std::vector<std::string> harm{};   // Sentences about harm that only the editor can foresee.
};
// Returns the edits of a command, or why it is refused. Runs on the thread of ConfigService.
using ConfigEditor = std::function<Result<ConfigEdits>(const ConfigView&)>;

// A command for ConfigService.
struct ConfigCall {
  std::string command;
  Json arguments;
  ConfigEditor editor{};  // Makes the edits of "config commit". If null, they are in the arguments.
};

// Returns the configuration as this node has it, in any role. Fails if the core does not respond.
Result<ConfigView> read_config(const AdminContext& admin);

// Commits the editor's edits as one version, and waits until both nodes have it. Uses "dry_run",
// "if_version" and "author" of `arguments`. Returns rows {"change": LINE} with the diff; the last
// one also has "version", which is in effect afterwards, and "changed". Fails if this node is not
// the primary, if config.managed lists the items, or if the new version does not work.
Result<std::vector<Json>> edit_config(const AdminContext& admin, const Json& arguments,
                                      ConfigEditor editor);

// Passes a command to ConfigService, whose thread executes it, and returns its rows.
Result<std::vector<Json>> call_config_service(const AdminContext& admin, ConfigCall call);

inline constexpr Milliseconds kConfigTimeout = 25s;  // For large files; tandemqctl waits 30 s.
inline constexpr const char* kNoConfigVersion =
    "This node has not received a configuration from a primary yet.";

}  // namespace tandemq
