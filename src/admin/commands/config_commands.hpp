// What the commands about the shared configuration take and show.
#pragma once

#include "admin/commands/arguments.hpp"
#include "admin/commands/command.hpp"

#include <string_view>

namespace tandemq::config_commands {

using namespace arguments;

// ConfigService runs these.
inline constexpr std::string_view kOfConfigService[] = {
    "config diff",   "config history",  "config rollback", "config items",
    "config commit", "config outdated", "passwd change"};

inline constexpr CommandArgument kDryRun = flag("dry_run", "Only show what would change.");
inline constexpr CommandArgument kIfVersion =
    number("if_version", UINT32_MAX, "Refuse unless this version is in force.");
inline constexpr CommandArgument kAuthor =
    text("author", "The name for 'config history'. Without it: your login name.");
inline constexpr CommandArgument kVersionOption =
    number("at_version", UINT32_MAX, "This version. Without it: the one in force.");

inline constexpr CommandArgument kReloadArguments[] = {
    flag("force", "Apply an edited file even if the version in force has changed too.")};
inline constexpr CommandArgument kVersionsArguments[] = {
    number("limit", 1'000, "Show this many versions. Without it: 50.")};
inline constexpr CommandArgument kRollbackArguments[] = {{"version",
                                                          CommandArgument::Kind::word,
                                                          CommandArgument::Type::number,
                                                          true,
                                                          UINT32_MAX,
                                                          {},
                                                          "A number from 'config history'."},
                                                         kDryRun,
                                                         kIfVersion,
                                                         kAuthor};
inline constexpr CommandArgument kConfigExportArguments[] = {
    path_word("directory", "It is created if it is missing."), kVersionOption,
    flag("secrets", "Also write password hashes and keys.")};
inline constexpr CommandArgument kConfigApplyArguments[] = {
    path_word("directory", "Files as 'config export' writes them."), kDryRun, kIfVersion, kAuthor};
inline constexpr CommandArgument kPullArguments[] = {
    flag("keep_edits", "Leave edited files alone, as tandemq-pull.service does.")};
inline constexpr CommandArgument kTlsSetArguments[] = {
    path_word("cert", "The certificate with its chain, in PEM."),
    path_word("key", "Its private key, in PEM."),
    number("port", UINT16_MAX, "Only for the listener on this port."), kDryRun, kAuthor};

inline constexpr CommandArgument kItemsArguments[] = {kVersionOption,
                                                      text("name", "Only this item.")};
inline constexpr CommandArgument kOutdatedArguments[] = {flag("discard", "Edited files too.")};
inline constexpr CommandArgument kCommitArguments[] = {
    text("payload", "The changes."), text("payload_base64", "The same, in base64."), kDryRun,
    kIfVersion, kAuthor};
inline constexpr CommandArgument kPasswdChangeArguments[] = {
    word("name", "The item, such as passwd."), word("user", "A user name."),
    text("payload", "The user's line. Without it the user is deleted."), kAuthor};

inline constexpr CommandColumn kDiffColumns[] = {
    {"item", "ITEM"}, {"state", "STATE"}, {"change", "CHANGE"}};
inline constexpr CommandColumn kVersionColumns[] = {{"version", "VERSION"},
                                                    {"at", "TIME", CommandColumn::Show::time},
                                                    {"author", "AUTHOR"},
                                                    {"change", "CHANGE"}};
inline constexpr CommandColumn kItemColumns[] = {{"name", "ITEM"}, {"version", "VERSION"}};

}  // namespace tandemq::config_commands
