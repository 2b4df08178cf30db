// DamagedLog: the log of a simulated store in real files, one of which has a fault. The real
// Wal then decides whether that is damage, and which records can still be read.
// Owned by a PairNode.
#pragma once

#include "replication/log_rescue.hpp"
#include "tests/sim/seeded_random.hpp"

#include <optional>
#include <string>

namespace tandemq::sim {

class DamagedLog {
 public:
  // The fault is a read error, a flipped bit or a lost write. The store's log must not be empty.
  DamagedLog(const Store& store, SeededRandom& random);
  ~DamagedLog();
  DamagedLog(const DamagedLog&) = delete;
  DamagedLog& operator=(const DamagedLog&) = delete;

  // Returns the last record that a start finds when it replays from `from`; nothing after damage.
  [[nodiscard]] std::optional<Lsn> end_at_start(Lsn from) const;
  [[nodiscard]] LogRescue::Log rescue() const { return log_in(directory_, read_at_); }

 private:
  void write(const Store& store, SeededRandom& random) const;
  void add_fault(SeededRandom& random);

  std::string directory_;
  ReadAt read_at_ = ::pread;
};

}  // namespace tandemq::sim
