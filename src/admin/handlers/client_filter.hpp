// client_filter: selects and sorts the rows of `clients list` and `queue list`. Plain values.
// accepts() reads the broker's state, so it runs on the core thread.
#pragma once

#include "base/ip_address.hpp"
#include "base/json.hpp"
#include "base/result.hpp"
#include "base/time.hpp"
#include "diagnostics/inspect.hpp"

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace tandemq {

struct ClientFilter {
  std::string user;                  // An empty user, address or topic matches every client.
  std::string address;               // An address without a port, or a prefix such as "192.0.2.".
  std::string topic;                 // A topic that one of the client's subscriptions must match.
  std::optional<IpNetwork> network;  // `address` parsed, if it is an IP address or a network.
  Milliseconds idle{};
  bool without_will = false;

  // Parses the command's arguments. The error names the invalid value.
  static Result<ClientFilter> from(const Json& arguments);
  [[nodiscard]] bool accepts(const BrokerContext& context, const ClientReport& client,
                             Instant now) const;
  // Returns whether the session's client matches the filter. An offline client is matched by its
  // last address, and counts as idle since it disconnected.
  [[nodiscard]] bool accepts(const BrokerContext& context, const SessionReport& session,
                             Instant now) const;
};

// Keeps the rows with the largest values in one column, largest first.
class TopRows {
 public:
  TopRows(std::string column, std::size_t rows_max)
      : column_(std::move(column)), rows_max_(rows_max) {}

  void add(Json row);
  [[nodiscard]] std::vector<Json> take();

 private:
  void cut();

  std::string column_;
  std::size_t rows_max_;
  std::vector<Json> rows_;
};

}  // namespace tandemq
