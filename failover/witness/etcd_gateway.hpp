// etcd_gateway: the requests that the witness sends to etcd's v3 JSON gateway, and what their
// answers mean. The record is one key, that of its heir another one behind it,
// "/tandemq/CLUSTER/heir". Keys and values are base64 there, numbers of 64 bits are text, and what
// is zero or empty is left out. An answer without etcd's own header is refused: a proxy may have
// sent it. Plain functions; any thread.
#pragma once

#include "failover/witness/witness.hpp"
#include "outbound/http_message.hpp"

#include <cstdint>
#include <optional>
#include <string>

namespace tandemq {

// "/tandemq/CLUSTER".
std::string witness_key(const std::string& cluster);

HttpRequest read_request(const std::string& key);
// Writes if nothing has changed since `expected_revision`, and reads otherwise, in one transaction.
HttpRequest swap_request(const std::string& key, std::uint64_t expected_revision,
                         const WitnessRecord& record);
// The same, but only deletes, which etcd also does when its database has reached its quota.
HttpRequest delete_request(const std::string& key, std::uint64_t expected_revision,
                           WitnessKey removed);
HttpRequest authenticate_request(const std::string& user, const std::string& password);

// The server did not carry out the request, or is not etcd. Another endpoint may succeed.
struct EtcdRefusal {
  std::string why;
  bool needs_token = false;  // Another token may do.
  bool full = false;         // It writes nothing, nor will another one of its cluster.
};

// Unknown is an answer too: what stands there is no record.
tl::expected<WitnessOutcome, EtcdRefusal> parse_read(const HttpResponse& reply,
                                                     const std::string& key);
// Without a record: something was to be struck out.
tl::expected<WitnessOutcome, EtcdRefusal> parse_change(const HttpResponse& reply,
                                                       const std::string& key,
                                                       const std::optional<WitnessRecord>& record);
tl::expected<std::string, EtcdRefusal> parse_token(const HttpResponse& reply);

}  // namespace tandemq
