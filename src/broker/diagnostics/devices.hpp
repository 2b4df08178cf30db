// devices: one report for each client that is connected, has a persistent session, or has visited
// recently (the timeline). Bridges and the clients of tandemqctl and the console are left out.
#pragma once

#include "base/time.hpp"
#include "broker/context.hpp"
#include "broker/diagnostics/inspect.hpp"
#include "storage/timeline/entry.hpp"

#include <cstddef>
#include <map>
#include <string>
#include <vector>

namespace tandemq {

struct DeviceReport {
  std::string client_id;
  std::string user_name;  // Empty if the client is anonymous or has no session.
  std::string address;    // The last address, or empty if it is no longer known.
  bool connected = false;
  bool persistent = false;
  Instant since = Instant::never();      // The time when it connected or left, if that is known.
  Instant last_seen = Instant::never();  // The time of its last packet or attempt to connect.
  std::string reason;                    // Why it is offline; empty if that is no longer known.
  std::size_t queued_count = 0;
  std::size_t subscriptions = 0;
};

// The timeline's latest facts about a client.
struct LastVisit {
  std::string address;
  Instant left_at = Instant::never();  // Never if the end of the connection was not recorded.
  Instant seen_at;
  std::string reason;      // Empty if the client's last entry is a connect.
  bool is_listed = false;  // Whether list_devices() has reported the client.
};
using LastVisits = std::map<std::string, LastVisit>;  // By the excerpt of the client id.
// Condenses `connected`, `disconnected` and `refused` entries, whose times are log time.
LastVisits last_visits(std::vector<timeline::Entry> entries);

// The position of a walk over the sessions, and then over the recent visitors.
struct DeviceCursor {
  SessionCursor sessions;
  std::string last_visitor;
  bool done = false;
};
// Returns the next page. A client that leaves or returns during the walk is listed only once.
std::vector<DeviceReport> list_devices(const BrokerContext& context, LastVisits& visits,
                                       DeviceCursor& cursor);

}  // namespace tandemq
