// SinkSettings: what /etc/tandemq/sink-postgresql.conf says: which topics go to which table of
// which database, and how the broker is reached. Lines with KEY = VALUE; only a line that begins
// with '#' is a comment, for topic filters end with one.
// Plain values; the functions are pure.
#pragma once

#include "base/result.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace tandemq {

struct SinkSettings {
  std::vector<std::string> topics;          // Filters; empty in the file: "#".
  std::string database = "dbname=tandemq";  // As libpq takes it: KEY=VALUE ..., or a URL.
  std::string database_password_file;       // Its first line.
  std::string table = "mqtt";               // NAME or SCHEMA.NAME
  std::uint32_t batch = 500;                // Rows in a transaction at the most.
  std::string broker = "mqtt://127.0.0.1:1883";
  std::string broker_host = "127.0.0.1";  // Of that address,
  std::uint16_t broker_port = 1883;       // and its port.
  bool broker_tls = false;                // Whether the scheme is mqtts://.
  std::string ca;    // The path of a PEM file; empty: the authorities that this machine trusts.
  std::string cert;  // The path of the client certificate, PEM; empty: none.
  std::string key;   // The path of its key, PEM.
  std::string user;
  std::string password_file;                   // Its first line.
  std::string client_id = "$sink/postgresql";  // The same on both nodes.

  bool operator==(const SinkSettings&) const = default;
};

// The error has a line for each thing that is wrong: "PATH:7: KEY: ...".
Result<SinkSettings> parse_sink_settings(std::string_view text, const std::string& path);

}  // namespace tandemq
