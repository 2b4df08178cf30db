// Simulation: one run. A Primary over a MemoryStore, a slow writer, a network and clients, in one
// thread and virtual time; the power fails at random moments, and whatever was not forced to the
// disk may be gone. All of it follows from the seed.
#pragma once

#include "server/core/primary.hpp"
#include "storage/recovery/recover.hpp"
#include "tests/sim/client.hpp"
#include "tests/sim/front.hpp"
#include "tests/sim/ledger.hpp"
#include "tests/sim/plan.hpp"
#include "tests/sim/seeded_random.hpp"
#include "tests/sim/slow_reader.hpp"
#include "tests/sim/slow_writer.hpp"
#include "tests/unit/server/core/replica.hpp"
#include "tests/unit/storage/store/memory_store.hpp"

#include <memory>
#include <optional>
#include <ostream>
#include <string>
#include <vector>

namespace tandemq::sim {

struct Outcome {
  std::vector<std::string> findings;  // Empty if all guarantees held.
  int step = 0;                       // The step of the first finding.
  int power_losses = 0;
  std::size_t messages = 0;
  Lsn records = 0;
  Lsn trimmed = 0;
  std::uint64_t rows = 0;  // The rows that recoveries started from.
  std::uint64_t bodies_read = 0;
  std::uint64_t packed = 0;  // Messages that were packed when the power failed.
};

class Simulation {
 public:
  // `story`: told everything if it is not null.
  explicit Simulation(std::uint64_t seed, Fault fault = Fault::none, std::ostream* story = nullptr);

  Outcome run();

 private:
  void start();  // A process begins, with what the store holds.
  void adopt(const Recovery& recovery);
  void compare(const Recovery& recovery);
  void lose_power();
  void may_lose_power();
  void draw_next_loss();

  void step();
  void settle();
  [[nodiscard]] bool is_quiet() const;
  void advance(Instant until);
  void run_writer();
  void run_reader();
  void finish_batch();

  void drain(SimClient& client, std::size_t count);
  // A faulty writer may continue, so that all its effects are found.
  [[nodiscard]] bool found() const {
    return broken_ || (fault_ == Fault::none && !ledger_.findings().empty());
  }

  SeededRandom random_;
  const Plan plan_;
  const Fault fault_;
  std::ostream* const story_;
  std::shared_ptr<const Access> access_;
  Ledger ledger_;
  std::vector<SimClient> clients_;
  Instant now_{1'700'000'000'000};
  Outcome outcome_;

  // The state that survives a power loss.
  MemoryStore store_;
  std::vector<Record> records_;  // As sealed, by lsn - 1.
  Replica replica_;              // Fed with them up to the last recovery.
  Lsn told_ = 0;                 // The core was told that it is committed.
  Term term_{0, 1};

  // A process.
  std::unique_ptr<State> state_;
  std::unique_ptr<Primary> primary_;
  std::optional<SlowWriter> writer_;
  std::optional<SlowReader> reader_;
  std::optional<Front> front_;
  std::uint32_t events_to_loss_ = 0;
  bool power_is_sure_ = false;  // No power failures while the run settles.
  bool broken_ = false;         // The recovery is not worth going on with.
};

}  // namespace tandemq::sim
