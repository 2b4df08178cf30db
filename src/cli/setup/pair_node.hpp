// PairNode changes this machine's files, data and services when it joins or leaves a pair. Unless
// keep() is called, the destructor undoes everything, so a failed step or Ctrl-C leaves the machine
// as it was. A command owns it, and it blocks the main thread.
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
  // Restarts the broker and keepalived with the current files. With `empty`, the broker's data are
  // moved aside first. Fails if the configuration is invalid.
  Result<void> restart(bool empty);
  // Waits until the nodes are in sync and, on a primary, the virtual IP is assigned. Calls `check`
  // ten times a second. Fails if `check` fails, on a timeout, and on a signal.
  Result<void> await_pair(Milliseconds timeout, const std::function<Result<void>()>& check);
  // Makes the changes final, and deletes the data that were moved aside.
  void keep();

 private:
  Result<void> set_data_aside();
  void put_data_back();

  const AdminClient& client_;
  ConfigFiles files_;
  bool restarted_ = false;
  std::string data_dir_;  // The data.dir whose content was moved aside; empty if none was.
};

}  // namespace tandemq
