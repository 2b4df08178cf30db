// Admission: the limits on connections, clients, persistent sessions and wills, and on new clients
// when memory is short. The class counts, the functions below it decide about a connection.
//
// An address is an IPv4 address or an IPv6 network of 64 bits, since one customer has all of that;
// of a client behind a proxy it is the client's own, if the proxy names it. Nothing is counted that
// no limit asks for. An address without a connection is forgotten a second later, when its budget
// is full again, or earlier if there are many. Part of Clients; core thread.
#pragma once

#include "base/ip_address.hpp"
#include "base/rate_budget.hpp"
#include "base/time.hpp"
#include "config/listeners/listener_limits.hpp"
#include "mqtt/packet.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace tandemq {

class Step;
struct BrokerContext;
struct Connection;

// How a new connection is treated.
enum class AdmissionResult : std::uint8_t {
  uncounted,  // No limit needs the count, or it has no IP address.
  admitted,
  too_many,  // Refused when it sends its CONNECT; so is the next one.
  too_often,
  closed_at_once,  // Closed at once: too many wait for their refusal.
};

class Admission {
 public:
  // Connections of an address that may wait for their refusal. Further ones are closed at once.
  static constexpr std::uint32_t kRefusalsMax = 8;
  static constexpr std::size_t kIdleMax = 65'536;  // Addresses without a connection.

  explicit Admission(const ListenerLimits& limits) { set_limits(limits); }
  // Resets all counts. The caller counts its connections and clients again.
  void set_limits(const ListenerLimits& limits);

  struct Opened {
    AdmissionResult result{};
    bool closed_at_once = false;  // With too_many and too_often.
  };
  // Counts a new connection. `limits` are those of its listener.
  Opened open(std::string_view address, const LimitsConfig& limits, Instant now);
  void close(std::string_view address, AdmissionResult was, Instant now);
  // Counts a connection again after set_limits(), and returns how it is treated now.
  [[nodiscard]] AdmissionResult count(std::string_view address, AdmissionResult was);
  // A connection that was too_many replaces another one of its address, and becomes welcome.
  void replace(std::string_view address);

  // Clients whose CONNECT was accepted. Listener 0: all.
  [[nodiscard]] std::uint32_t clients(std::uint16_t listener = 0) const {
    return listener < clients_.size() ? clients_[listener] : 0;
  }
  [[nodiscard]] std::uint32_t of_user(const std::string& user) const;
  void enter(const std::string& user, std::uint16_t listener);
  void leave(const std::string& user, std::uint16_t listener);

  [[nodiscard]] std::size_t address_count() const { return addresses_.size(); }

 private:
  struct Address {
    explicit Address(std::uint32_t rate) : budget(rate) {}
    [[nodiscard]] bool is_idle() const { return connections == 0 && refused == 0; }

    std::uint32_t connections = 0;
    std::uint32_t refused = 0;  // They wait for their refusal.
    bool queued = false;        // In idle_.
    RateBudget budget;
  };
  void forget(Instant now);

  std::uint32_t rate_ = 0;  // limits.connect_rate_per_address
  bool counts_addresses_ = false;
  bool counts_users_ = false;
  std::map<IpAddress, Address> addresses_;          // Ordered: no choice of addresses slows it.
  std::deque<std::pair<IpAddress, Instant>> idle_;  // Without a connection since then.
  std::map<std::string, std::uint32_t> users_;
  std::vector<std::uint32_t> clients_;  // By listener; the first is all.
};

// All but the limit on users apply before a password is checked: a name alone proves nothing. A
// client that is connected already gives up that connection, so it gets in when the broker is full.

// A connection was opened. It is closed at once if many of its address are being refused already.
void admit(Step& step, Connection& connection);
// The connection has sent its CONNECT. False: it was refused.
bool may_connect(Step& step, Connection& connection);
// The client has logged in. False: it was refused.
bool may_log_in(Step& step, Connection& connection);
// Whether the limits allow its persistent session and its will. False: it was refused.
bool may_store_session(Step& step, Connection& connection, const mqtt::Connect& packet);
// From enter() to leave() the connection counts as a client.
void enter(BrokerContext& context, const Connection& connection);
void leave(BrokerContext& context, const Connection& connection);
// The connection is closed.
void forget(Step& step, const Connection& connection);

// The limits have changed: counts all connections and clients again.
void recount_clients(BrokerContext& context);

}  // namespace tandemq
