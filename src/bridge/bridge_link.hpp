// BridgeLink: the connection of one bridge, as long as it is wanted: it dials, lets a
// BridgeProtocol talk to both sides, and tries again when the connection is lost. It decides
// nothing about packets.
// Owned by Bridges; one io_context, one thread.
#pragma once

#include "base/result.hpp"
#include "base/time.hpp"
#include "bridge/bridge_attempts.hpp"
#include "bridge/bridge_backoff.hpp"
#include "bridge/bridge_protocol.hpp"
#include "bridge/bridge_settings.hpp"
#include "bridge/bridge_suspects.hpp"
#include "outbound/mqtt_connection.hpp"

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <random>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>

namespace tandemq {

enum class BridgeState : std::uint8_t {
  waiting,
  connecting,
  connected,
  refused,
  paused,   // By an operator.
  stalled,  // The connection is open, but the other site does not respond.
};
std::string_view name(BridgeState state);

struct BridgeStatus {
  std::string name;
  BridgeState state{};
  Instant since;        // Of the state.
  std::string address;  // The one that is tried, or serves.
  std::string reason;   // It is not connected, as a clause; empty while it is.
  BridgeCounts counts;  // Since the process has started.
  std::uint64_t connects = 0;
  std::uint64_t sessions_lost = 0;              // That the other site has forgotten.
  std::set<std::string, std::less<>> denied{};  // Filters, by the other site.
  std::size_t subscriptions = 0;                // At the other site, while it is connected.
  std::string last_error{};                     // Empty: none since the process has started.
  Instant last_error_at{};
  Instant session_lost_at{};           // The last time.
  std::string_view protocol{};         // Of the last connection, like the caveats.
  std::vector<std::string> caveats{};  // See caveats_of().
};

struct BridgeCallbacks {
  std::function<Instant()> now;
  // A new connection to this broker, by a client with all rights. Any thread.
  std::function<Result<int>()> open_local;
  // What the broker holds of its session, which is made if there is none. Any thread, and so the
  // answer.
  std::function<void(const BridgeSettings&, std::function<void(BridgeSession)> response)>
      find_session;
  // Queues the retained messages that the other site lacks, and answers with the topics that both
  // have. Any thread, and so the answer.
  std::function<void(const BridgeSettings&, BridgeComparison,
                     std::function<void(std::set<std::string>)> response)>
      compare;
  std::function<void(const BridgeSettings&, BridgeProtocol::Dropped)> count_dropped;
  std::function<void(const std::string&)> inform;
  std::function<void(const std::string&)> warn;
  std::uint32_t packet_size_max = 0;  // limits.max_packet_size; read for each connection.
  BridgeBounds bounds{};
};

class BridgeLink {
 public:
  BridgeLink(asio::io_context& io, BridgeSettings settings, const BridgeCallbacks& callbacks);
  ~BridgeLink();
  BridgeLink(const BridgeLink&) = delete;
  BridgeLink& operator=(const BridgeLink&) = delete;

  void start() { dial(); }
  void retry_now();  // If it waits for its next try.
  void reconnect();  // An operator has paused or resumed it.
  void tick();       // Checks timeouts and reports drops. The link calls it once a second.
  // Clients here have these subscriptions. `ends_scan`: see BridgeDemand.
  void add_demand(const std::vector<std::string>& filters, bool ends_scan);
  // Says goodbye to the other site; `done` is called when that is sent, or after a second.
  void stop(std::function<void()> done);
  [[nodiscard]] const BridgeSettings& settings() const { return settings_; }
  [[nodiscard]] BridgeStatus status() const;

 private:
  void dial();
  void dial_with(BridgeSession session);
  void begin(BridgeSession session, std::optional<std::string> password);
  void start_remote();
  void start_local();
  void advance();
  void open_local();
  void compare(BridgeComparison request);
  void report_dropped();
  void close();
  void on_serving();
  void finish();
  // `next`: of the addresses, after a pause.
  void fail(const std::string& error, bool refused = false, std::optional<std::size_t> next = {});
  void record_failure(const std::string& error, bool refused);
  void widen_window();
  [[nodiscard]] std::optional<std::size_t> find_address(const std::string& server) const;
  // Calls `then` if the link is still there, and at the same try.
  template <class Then>
  auto guarded(Then then);
  void enter(BridgeState state, std::string reason);

  const std::shared_ptr<const int> alive_ = std::make_shared<const int>(0);
  asio::io_context& io_;
  const BridgeSettings settings_;
  const BridgeCallbacks& callbacks_;
  const std::string prefix_;  // "bridge 'west': "
  asio::steady_timer retry_timer_;
  std::shared_ptr<MqttConnection> remote_;  // The connection to the other site; null between tries.
  Instant dialled_at_;
  // The next two are null until the dial has succeeded.
  std::shared_ptr<MqttConnection> local_;  // The connection to this broker.
  std::unique_ptr<BridgeProtocol> protocol_;
  bool served_ = false;                   // Whether the present connection has begun to serve.
  bool demand_posted_ = false;            // Whether a call of set_demand() waits in the io_context.
  std::uint64_t attempt_ = 0;             // Of the try; what comes of an older one is not for us.
  std::size_t address_ = 0;               // Of the addresses.
  std::vector<BridgeAttempts> attempts_;  // For each of them.
  BridgeBackoff backoff_;
  BridgeSuspects suspects_{settings_.max_inflight};
  bool reconnecting_ = false;  // It reconnects as soon as this connection has ended.
  BridgeDemand demand_{settings_.topics};
  bool demand_restored_ = false;  // From the session, before the first connection.
  BridgeStatus status_;
  std::minstd_rand random_;
  std::function<void()> stopped_;  // Set while it stops.
};

}  // namespace tandemq
