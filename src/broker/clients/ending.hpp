// Ends sessions. A session with many subscriptions or messages ends in pages, one per tick, so that
// other clients are served in between. Its client gets a new session only afterwards. Core thread.
#pragma once

#include "base/ids.hpp"
#include "broker/messages/share.hpp"
#include "broker/telemetry/drops.hpp"
#include "mqtt/packet.hpp"

#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace tandemq {

class Step;
struct Connection;

// The state of a session that is being ended.
struct Ending {
  DropReason reason{};
  SharedHandOver shared;
  // The connections that wait for a new session, each with its last Authentication Data.
  std::vector<std::pair<ConnectionId, std::string>> successors;
};

// The remaining work for sessions without a connection. Part of OngoingWork; core thread.
struct LeavingSessions {
  [[nodiscard]] bool empty() const { return waiting.empty() && ending.empty(); }

  std::map<SessionId, SharedHandOver> waiting;  // The sessions whose clients may return.
  std::map<SessionId, Ending> ending;
};

// Ends a session that has no connection. Its messages from shared subscriptions go to other
// members, and all others are counted as dropped. A delayed will is published at the end
// [MQTT-3.1.3-9]. Returns false if the work continues in later ticks.
bool end_session(Step& step, SessionId session, DropReason reason);
// Ends a session like end_session(), but within this step, however long that takes.
void end_session_at_once(Step& step, SessionId session, DropReason reason);
// Keeps the connection's CONNECT waiting until the client's old `session` has ended, and then
// accepts it. `data` is the last Authentication Data, or empty.
void await_end(Step& step, SessionId session, Connection& connection,
               std::unique_ptr<mqtt::Connect> packet, std::string_view data);
// Does the next page of work for one ending session. Called once per tick.
void continue_ending(Step& step);

}  // namespace tandemq
