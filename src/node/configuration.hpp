// Configuration: the active configuration, and the version on which each of this node's files is
// based (saved in data.dir/config.bases). It outlives a Node, so a change of role applies no edit.
// Owned by main(); the sections below name the threads.
#pragma once

#include "config/load.hpp"
#include "core/log.hpp"
#include "node/built_config.hpp"

#include <functional>
#include <mutex>
#include <string>
#include <vector>

namespace tandemq {

// Loads the configuration file and the command line again, as at the start. Any thread.
using Reread = std::function<LoadedConfig()>;

class Configuration {
 public:
  explicit Configuration(Reread load) : reread(std::move(load)) {}

  // Builds `in_force` from the configuration version in the log, so that a broken local copy of a
  // shared file cannot stop the node. Without a version, it uses the node's own files. Call it
  // once, before any other method.
  Result<void> open(const Config& config, const ConfigEntries& entries, spdlog::logger& log);

  // ---- Any thread. See LocalCopies.
  std::vector<LocalCopy> review(const LocalConfig& local, const ConfigHistory& history);
  void note_committed(const std::vector<ItemEdit>& edits, std::uint64_t version);
  std::vector<LocalCopy> offer(const std::vector<LocalCopy>& reviewed, const ConfigHistory& history,
                               bool discard);
  // Writes data.dir/config.bases if the version on which a local file is based has changed. One
  // thread at a time, and not the core thread.
  Result<void> save();

  const Reread reread;

  // ---- Core thread.
  struct Refusal {
    std::string reason;            // Empty if the last reload succeeded.
    bool is_about_copies = false;  // A conflict or an unreadable copy, which `config pull` may end.
  };
  BuiltConfig in_force;
  Refusal refusal;
  // Edits found at startup wait until this node is primary or in sync.
  bool has_start_edits = false;

 private:
  std::mutex mutex_;  // Guards copies_.
  LocalCopies copies_;
  std::string path_;
  std::string saved_;
};

// Returns a note for the operator if this node's file or setting is older than the shared
// configuration, and "" otherwise.
std::string outdated_note(const LocalCopy& reviewed, const ConfigHistory& history);

}  // namespace tandemq
