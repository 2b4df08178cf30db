// A login note keeps the topic rules of a client's last login in the log, for as long as the client
// has a persistent session or a will. The note holds the client id and the user as varint bytes,
// the session's opened_at as a u64, and the rules. An earlier tandemq does not update notes, so a
// note of another user or session is ignored. Core thread.
#pragma once

#include "access/rule_tree.hpp"

#include <string>
#include <string_view>

namespace tandemq {

class State;
class Step;
struct BrokerContext;
struct Connection;
struct WillSet;

// Writes, replaces or deletes the note of a client whose session or will has just been stored.
void update_login_note(Step& step, const Connection& connection);
// Deletes the client's note unless a session or a will needs it.
void release_login_note(Step& step, std::string_view client_id);
// Releases the notes with keys above `after`, in slices. An earlier tandemq may have left some.
void sweep_login_notes(Step& step, std::string after = {});

// Returns the identity of an offline client. The result is valid until the next mutation.
PrincipalView offline_identity(const State& state, std::string_view client_id,
                               std::string_view user);
// Returns whether the ACL file and its login allow a stored will. Our own bridges are exempt.
bool may_publish_will(const BrokerContext& context, const WillSet& will);

}  // namespace tandemq
