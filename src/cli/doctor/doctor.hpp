// doctor: `tandemqctl doctor`: collects what src/cli/doctor judges: from the broker, if one
// answers, from the settings, and from this machine. It decides nothing. Called by main, its
// thread, which waits; returns the exit status: 1 if there is an error.
#pragma once

#include "base/time.hpp"
#include "cli/client.hpp"
#include "cli/command_line.hpp"
#include "cli/doctor/checks.hpp"

#include <vector>

namespace tandemq {

// `arguments` are those of the command.
std::vector<doctor::Diagnosis> diagnose(const AdminClient& client, const Json& arguments,
                                        Instant now);
int run_doctor(const AdminClient& client, const Request& request);

}  // namespace tandemq
