// ClientFilter: which rows `clients list` and `queue list` show, and in which order. Plain values;
// any thread.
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
  std::string user;                  // Empty: any; so are the next two.
  std::string address;               // Without a port; "192.0.2." is the beginning of many.
  std::string topic;                 // That one of its subscriptions matches.
  std::optional<IpNetwork> network;  // Of `address`, if that is one or a network.
  Milliseconds idle{};
  bool without_will = false;

  // Of the arguments of the command. The error names a wrong value.
  static Result<ClientFilter> from(const Json& arguments);
  [[nodiscard]] bool accepts(const BrokerContext& context, const ClientReport& client,
                             Instant now) const;
  // A client that is away has its last address, and is idle since it left.
  [[nodiscard]] bool accepts(const BrokerContext& context, const SessionReport& session,
                             Instant now) const;
};

// Keeps the rows with the largest numbers of a column; the largest is first.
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
