// passwd_command: 'tandemqctl passwd set|generate|delete|list', which edit a password file. The
// file changes whole or not at all. Unless --password-file names one, it is the file in force, and
// the broker and the other node of a pair get the change. Called by main, its thread.
#pragma once

#include "cli/client.hpp"
#include "cli/command_line.hpp"

namespace tandemq {

// Returns the exit status. A password is read from the terminal, twice and unseen, or else it is
// the first line of the standard input; it never is an argument, which others could read.
int run_passwd(const AdminClient& client, const Request& request);

}  // namespace tandemq
