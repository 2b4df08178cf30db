// The end of a session. One with many subscriptions or messages ends in pages, one a tick, so that
// clients are served in between. Until then, its client cannot have another one.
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

// A session that ends.
struct Ending {
  DropReason reason{};
  SharedHandOver shared;
  // Connections that get a new session afterwards, with their last Authentication Data.
  std::vector<std::pair<ConnectionId, std::string>> successors;
};

// Work that is left for sessions without a connection. Part of OngoingWork; core thread.
struct LeavingSessions {
  [[nodiscard]] bool empty() const { return waiting.empty() && ending.empty(); }

  std::map<SessionId, SharedHandOver> waiting;  // Their clients may come back.
  std::map<SessionId, Ending> ending;
};

// Ends a session that has no connection. Its messages of shared subscriptions go to other members,
// all others are counted as dropped. If its will is waiting, it is published at the end
// [MQTT-3.1.3-9]. False: the session takes more than this step to end.
bool end_session(Step& step, SessionId session, DropReason reason);
// The same, however long it takes.
void end_session_at_once(Step& step, SessionId session, DropReason reason);
// Accepts the CONNECT when this session has ended.
void await_end(Step& step, SessionId session, Connection& connection,
               std::unique_ptr<mqtt::Connect> packet, std::string_view data);
// Ends the next page. Called once a tick.
void continue_ending(Step& step);

}  // namespace tandemq
