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

// Returns the etcd key of the cluster's witness record: "/tandemq/CLUSTER".
std::string witness_key(const std::string& cluster);

HttpRequest read_request(const std::string& key);
// Returns an etcd transaction that writes `record` to `key` and the heir's record to `key`/heir, if
// neither has changed since `expected_revision`. Otherwise it reads those two keys.
HttpRequest swap_request(const std::string& key, std::uint64_t expected_revision,
                         const WitnessRecord& record);
// Returns an etcd transaction that deletes `key` or `key`/heir, as `removed` says, if both exist
// and are unchanged since `expected_revision`. It reads the two keys in any case. etcd accepts it
// even when its database is full.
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
// Parses etcd's response to swap_request() for `record`, or to delete_request() if `record` is
// empty. Returns WitnessDone if the change was made, and WitnessConflict if the revision did not
// match.
tl::expected<WitnessOutcome, EtcdRefusal> parse_change(const HttpResponse& reply,
                                                       const std::string& key,
                                                       const std::optional<WitnessRecord>& record);
tl::expected<std::string, EtcdRefusal> parse_token(const HttpResponse& reply);

}  // namespace tandemq
