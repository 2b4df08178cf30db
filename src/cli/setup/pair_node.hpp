// PairNode changes this machine's files, data and services when it joins or leaves a pair. Unless
// keep() is called, the destructor undoes everything, so a failed step or Ctrl-C leaves the machine
// as it was. A command owns it, and it blocks the main thread.
#pragma once

#include "base/result.hpp"
#include "base/time.hpp"
#include "cli/client.hpp"
#include "cli/config_files.hpp"
#include "config/failover_config.hpp"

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
  // Restarts keepalived and the broker with the current files. With `empty`, the broker's data are
  // moved aside first. Fails if the configuration is invalid.
  Result<void> restart(bool empty);
  // Makes this node the primary of a new pair that has a witness. With `replaces_record`, the
  // witness has the record of an earlier pair of this node.
  Result<void> lead_with_witness(bool replaces_record);
  // Waits until the witness and vip.command, if the node has them, have worked since restart().
  // Fails with the broker's description of the fault. Does nothing on a node with keepalived.
  Result<void> await_witness_and_command();
  // Waits until the nodes are in sync and, on a primary, keepalived has assigned the virtual IP.
  // Calls `check` ten times a second. Fails if `check` fails, on a timeout, and on a signal.
  Result<void> await_pair(Milliseconds timeout, const std::function<Result<void>()>& check);
  // Waits a few seconds for the first result of the port probes, and returns whether they fail.
  [[nodiscard]] bool port_probes_fail() const;
  // Turns the port probes off for both nodes. Call it after keep().
  Result<void> turn_off_port_probes();
  // Makes the changes final, and deletes the data that were moved aside.
  void keep();

 private:
  Result<void> set_data_aside();
  void put_data_back();

  const AdminClient& client_;
  ConfigFiles files_;
  FailoverConfig failover_;  // The settings of the last restart().
  bool restarted_ = false;
  std::string data_dir_;  // The data.dir whose content was moved aside; empty if none was.
};

}  // namespace tandemq
