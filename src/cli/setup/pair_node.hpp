// PairNode: makes this machine a node of a pair, or takes it out again: its files, its data and its
// services. What was not kept is undone at the end, so a step that fails or Ctrl-C leaves all of it
// as it was. Called by main, its thread, which waits.
#pragma once

#include "base/result.hpp"
#include "base/time.hpp"
#include "cli/client.hpp"
#include "cli/config_files.hpp"

#include <functional>
#include <string>
#include <vector>

namespace tandemq {

class PairNode {
 public:
  explicit PairNode(const AdminClient& client) : client_(client) {}
  ~PairNode();
  PairNode(const PairNode&) = delete;
  PairNode& operator=(const PairNode&) = delete;

  Result<void> put(const std::vector<ConfigFile>& files) { return files_.put(files); }
  Result<void> remove(const std::string& path) { return files_.remove(path); }
  // With the files as they are now. `empty`: its data are not those of the pair.
  Result<void> restart(bool empty);
  // Until it is in sync, or leads a standby in sync and has the virtual address. An error of
  // `check`, which is called ten times a second, ends it.
  Result<void> await_pair(Milliseconds timeout, const std::function<Result<void>()>& check);
  void keep();

 private:
  Result<void> set_data_aside();
  void put_data_back();

  const AdminClient& client_;
  ConfigFiles files_;
  bool restarted_ = false;
  std::string data_dir_;  // Whose data are aside; empty: none are.
};

}  // namespace tandemq
