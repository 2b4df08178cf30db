// VipConflictWatch: asks the network every few seconds whether another host uses a virtual IP
// address that this primary holds. It only reports, because the kernel of a hung primary responds
// too. Owned by PairService; core thread, with a worker for the queries.
#pragma once

#include "base/os/worker_pool.hpp"
#include "server/pair/node_parts.hpp"
#include "server/pair/node_status.hpp"

#include <atomic>
#include <map>
#include <set>
#include <string>

namespace tandemq {

class VipConflictWatch {
 public:
  explicit VipConflictWatch(const NodeParts& node);
  ~VipConflictWatch() { cancelled_ = true; }

  // Starts the queries if they are due. `holds_vip` says that this node leads and has the address.
  void poll(bool holds_vip);
  // Returns whether the neighbours' caches may lead to another host, because one has responded in
  // the last minute, even if too briefly to be reported.
  [[nodiscard]] bool is_contested() const { return node_.clock.now() - claimed_at_ < 1min; }
  void add_to(PairStatus& status) const;

 private:
  struct Claim {
    std::string macs;
    Instant first_at = Instant::never();
    Instant last_at;
  };

  void on_result(const std::string& address, const Result<std::set<std::string>>& macs);

  const NodeParts& node_;
  Instant due_at_;
  Instant claimed_at_;                   // The last response of any other host.
  std::map<std::string, Claim> claims_;  // By virtual IP address.
  std::size_t pending_ = 0;              // The number of queries that the worker has not finished.
  bool has_logged_error_ = false;
  std::atomic<bool> cancelled_ = false;
  WorkerPool worker_;  // Declared last, because its thread uses the members above.
};

}  // namespace tandemq
