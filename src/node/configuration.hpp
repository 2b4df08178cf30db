// Configuration: the configuration in force, and the bases of this node's copies, which it saves in
// data.dir/config.bases. It outlives a Node, so a change of role applies no edit. Owned by main.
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

  // Builds the version that the log has, so a broken copy of a shared file does not stop the node.
  // Without a version the node's own files are in force. Call it once, before any other method.
  Result<void> open(const Config& config, const ConfigEntries& entries, spdlog::logger& log);

  // ---- Any thread. See LocalCopies.
  std::vector<LocalCopy> review(const LocalConfig& local, const ConfigHistory& history);
  void note_committed(const std::vector<ItemEdit>& edits, std::uint64_t version);
  std::vector<LocalCopy> offer(const std::vector<LocalCopy>& reviewed, const ConfigHistory& history,
                               bool discard);
  // Writes the bases if they have changed. One thread at a time, and not the core thread.
  Result<void> save();

  const Reread reread;

  // ---- Core thread.
  struct Refusal {
    std::string reason;            // Empty: the last reload has succeeded.
    bool is_about_copies = false;  // A conflict or an unreadable copy, which `config pull` may end.
  };
  BuiltConfig in_force;
  Refusal refusal;
  bool has_start_edits = false;  // They are applied once this node leads, or is in sync.

 private:
  std::mutex mutex_;  // Guards copies_.
  LocalCopies copies_;
  std::string path_;
  std::string saved_;
};

// Explains a copy that differs from the version in force and is not applied; empty for any other.
std::string outdated_note(const LocalCopy& reviewed, const ConfigHistory& history);

}  // namespace tandemq
