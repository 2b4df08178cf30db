// etcd_gateway: builds the witness's requests to etcd's v3 JSON gateway, and parses the responses.
// The record is stored under one key, and the heir's record under "/tandemq/CLUSTER/heir". The
// gateway encodes keys and values in base64 and 64-bit numbers as strings, and omits zero and empty
// fields. A response without etcd's own header is rejected, because a proxy may have sent it. Plain
// functions; any thread.
#pragma once

#include "failover/witness/witness.hpp"
#include "outbound/http_message.hpp"

#include <cstdint>
#include <optional>
#include <string>

namespace tandemq {

// Returns "/tandemq/CLUSTER".
std::string witness_key(const std::string& cluster);

HttpRequest read_request(const std::string& key);
// Returns a transaction that writes `record` if nothing has changed since `expected_revision`, and
// otherwise reads both keys.
HttpRequest swap_request(const std::string& key, std::uint64_t expected_revision,
                         const WitnessRecord& record);
// Like swap_request(), but deletes one key. etcd accepts that even when its database is full.
HttpRequest delete_request(const std::string& key, std::uint64_t expected_revision,
                           WitnessKey removed);
HttpRequest authenticate_request(const std::string& user, const std::string& password);

// The server did not execute the request, or is not etcd. Another endpoint may succeed.
struct EtcdRefusal {
  std::string why;
  bool needs_token = false;  // A new token may help.
  bool full = false;         // The etcd cluster accepts no writes, on any endpoint.
};

// Parses the response to read_request(). A value that is not a valid record gives WitnessUnknown.
tl::expected<WitnessOutcome, EtcdRefusal> parse_read(const HttpResponse& reply,
                                                     const std::string& key);
// Parses the response to swap_request(), or to delete_request() if `record` is empty.
tl::expected<WitnessOutcome, EtcdRefusal> parse_change(const HttpResponse& reply,
                                                       const std::string& key,
                                                       const std::optional<WitnessRecord>& record);
tl::expected<std::string, EtcdRefusal> parse_token(const HttpResponse& reply);

}  // namespace tandemq
