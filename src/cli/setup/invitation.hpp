// Shows a code, and waits for a machine that runs `pair join` with it. Used by the commands that
// add a machine: `pair create`, `pair add node` and `pair add follower`. The functions block the
// main thread.
#pragma once

#include "base/ip_address.hpp"
#include "base/result.hpp"
#include "base/time.hpp"
#include "cli/output.hpp"
#include "cli/setup/machine_facts.hpp"
#include "cli/setup/pair_wire.hpp"

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

namespace tandemq {

// The time that the other machine gets for one step, such as writing its files and restarting.
inline constexpr Seconds kStepTimeout = 2min;

// The first message of the machine that joins.
struct JoiningMachine {
  MachineFacts facts;
  std::string host;      // The address at which it reached this machine.
  bool discard = false;  // Whether its data may be deleted.
  FourTuple link{};      // Its connection, as this machine sees it.
};

struct Invitation {
  std::string host;        // An address of this machine.
  std::uint16_t port = 0;  // A free port.
  // Returns the reasons why the machine cannot be added. The code stays valid if there are any.
  std::function<std::vector<std::string>(const JoiningMachine&)> check;
  // Adds the machine, and returns a message for the operator. It sends secrets, so it is called at
  // most once for each code.
  std::function<Result<std::string>(PairWire&, const JoiningMachine&)> add;
  std::function<void(const std::string&)> print = print_line;  // Prints a line for the operator.
  std::string join_options = {};  // The end of the printed command, with a leading space.
};

// Sends `offer` to the machine `node`, and waits until its broker has restarted. Fails if `offer`
// is an error or that machine reports one.
Result<void> send_offer(PairWire& wire, const std::string& node, const Result<Json>& offer);

// Prints a join code, waits up to 30 minutes for a machine to run `pair join` with it, adds that
// machine, and returns the exit status. If `invitation.add` fails, a new code is printed.
int invite(const Invitation& invitation);

}  // namespace tandemq
