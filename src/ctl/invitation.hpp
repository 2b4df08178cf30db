// invitation: shows a code and waits for a machine that runs `pair join` with it. Used by the
// commands that add a machine: `pair create`, `pair replace` and `pair add-follower`. Called by
// main, its thread, which waits.
#pragma once

#include "base/result.hpp"
#include "ctl/machine_facts.hpp"
#include "ctl/pair_wire.hpp"

#include <chrono>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

namespace tandemq {

// To write the files, restart and be in sync.
inline constexpr std::chrono::seconds kStepPatience{120};

// Adds the machine at the other end, and returns a sentence for the operator.
using AddMachine = std::function<Result<std::string>(PairWire&)>;

// Waits 30 minutes at most. If a machine cannot be added, it may try again. Returns the exit
// status. `host` is an address of this machine, and `port` is free.
int invite(const std::string& host, std::uint16_t port, const AddMachine& add);

// The first message of the machine that joins.
struct JoiningMachine {
  MachineFacts facts;
  std::string host;      // Where it has found this machine.
  bool discard = false;  // Its data may be deleted.
};
Result<JoiningMachine> receive_machine(PairWire& wire);
// Sends the objections to that machine, too.
tl::unexpected<Error> turn_away(PairWire& wire, const std::vector<std::string>& objections);

}  // namespace tandemq
