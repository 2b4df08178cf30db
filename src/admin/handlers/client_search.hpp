// client_search: finds the clients that an operator may have meant by a name that is not a client
// id. Each function reads a bounded number of pages from the core thread. Any other thread.
#pragma once

#include <string>
#include <vector>

namespace tandemq {

class Runner;

// Returns a known client id that nearly equals `client_id`, or "".
std::string similar_client(Runner& runner, const std::string& client_id);
// Returns the ids of the clients connected from this IP address.
std::vector<std::string> clients_at(Runner& runner, const std::string& address);

}  // namespace tandemq
