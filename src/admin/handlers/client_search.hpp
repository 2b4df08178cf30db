// meant_client: which client an operator may have meant by a name that is not a client id. Each
// function asks the core for a bounded number of pages. Thread of the admin server.
#pragma once

#include <string>
#include <vector>

namespace tandemq {

class Runner;

// A client with nearly the same id. Empty: none.
std::string similar_client(Runner& runner, const std::string& client_id);
// The clients that are connected from this IP address.
std::vector<std::string> clients_at(Runner& runner, const std::string& address);

}  // namespace tandemq
