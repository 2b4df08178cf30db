// Configuration: the active configuration, and the version on which each of this node's files is
// based (saved in data.dir/config.bases). It outlives a Node, so a change of role applies no edit.
// Owned by serve(); the sections below name the threads.
#pragma once

#include "config/load.hpp"
#include "daemon/node/built_config.hpp"
#include "daemon/node/managed_files.hpp"
#include "server/core/log.hpp"
#include "server/shared_config/managed_copies.hpp"
#include "server/shared_config/restrictions.hpp"
#include "server/shared_config/rollback_request.hpp"
#include "storage/state/state.hpp"

#include <functional>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

namespace tandemq {

// Loads the configuration file and the command line again, as at the start. Any thread.
using Reread = std::function<LoadedConfig()>;

class Configuration {
 public:
  explicit Configuration(Reread load) : reread(std::move(load)) {}

  // Builds `in_force` from the configuration version in the log, so that a broken local copy of a
  // shared file cannot stop the node. Without a version, it uses the node's own files, and hashes
  // the first users; `users` is the value of TANDEMQ_USERS. Call it once, before any other method.
  Result<void> open(const Config& config, std::string_view users, const ConfigEntries& entries,
                    Logger& log);

  // ---- Any thread.
  // Returns whether open() has found no version, and has hashed users for the first one.
  [[nodiscard]] bool has_first_users() const { return first_users_ != nullptr; }
  // Returns the result of tandemq::edits_of(), with the first users if the log has no version.
  [[nodiscard]] Result<std::vector<ItemEdit>> own_edits(const std::vector<LocalCopy>& reviewed,
                                                        const ConfigHistory& history,
                                                        bool force) const;
  // Returns the result of restrictions_of() for the files from which `last` was built.
  Restrictions restrictions(const BuiltConfig& last, const ConfigHistory& history);
  // Returns the result of ManagedCopies::review().
  ManagedState review(const std::string& group, const std::vector<ItemEdit>& files,
                      const ConfigHistory& history, Instant now);

  // ---- Any thread. See LocalCopies.
  std::vector<LocalCopy> review(const LocalConfig& local, const ConfigHistory& history);
  void note_committed(std::vector<ItemEdit> edits, std::uint64_t version);
  std::vector<LocalCopy> offer(const std::vector<LocalCopy>& reviewed, const ConfigHistory& history,
                               bool discard);
  // Writes data.dir/config.bases if the version on which a local file is based has changed. One
  // thread at a time, and not the core thread.
  Result<void> save();

  const Reread reread;
  ManagedFiles managed;  // For the configuration worker.

  // ---- Core thread.
  // Returns the version with which this node begins to lead: with the edits of its start, or with
  // only their restrictions if a file is faulty or would harm `state`. Updates `refusal`.
  Result<ConfigProposal> propose_at_lead(const ConfigHistory& history, const State& state,
                                         Instant now, Logger& log);

  struct Refusal {
    std::string reason;               // Empty if the last reload succeeded.
    bool is_about_copies = false;     // Whether the refusal ends when no file has an edit left.
    std::vector<ItemEdit> denials{};  // See Restrictions. They wait until this node leads.
  };
  BuiltConfig in_force;
  Refusal refusal;
  // Edits found at startup wait until this node is primary or in sync.
  bool has_start_edits = false;
  std::optional<RollbackRequest> rollback;  // It waits in the same way.

 private:
  Result<void> prepare_first_users(const Config& config, std::string_view users,
                                   const ConfigHistory& history, Logger& log);

  ReviewingNode node_;
  ItemContent first_users_;  // A password file, or null.
  std::mutex mutex_;         // Guards the next two members.
  LocalCopies copies_;
  ManagedCopies managed_copies_;
  std::string path_;
  std::string saved_;
};

// Returns a note for the operator if this node's file or setting is older than the shared
// configuration. Returns "" otherwise, and for a file or a line that this node does not have.
std::string outdated_note(const LocalCopy& reviewed, const ConfigHistory& history);

}  // namespace tandemq
