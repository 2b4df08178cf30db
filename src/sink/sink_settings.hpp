// Parses /etc/tandemq/sink-postgresql.conf, which says which topics go to which table, and how to
// reach the broker and the database. Each line is KEY = VALUE. A '#' starts a comment only at the
// start of a line, because topic filters contain it. Plain values and a pure function; any thread.
#pragma once

#include "base/result.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace tandemq {

struct SinkSettings {
  std::vector<std::string> topics;          // The topic filters; "#" if the file has none.
  std::string database = "dbname=tandemq";  // A libpq connection string or URL.
  std::string database_password_file;       // A file with the password on its first line.
  std::string table = "mqtt";               // NAME or SCHEMA.NAME
  std::uint32_t batch = 500;                // The most rows in one transaction.
  std::string broker = "mqtt://127.0.0.1:1883";
  std::string broker_host = "127.0.0.1";  // The host in `broker`.
  std::uint16_t broker_port = 1883;       // The port in `broker`.
  bool broker_tls = false;                // Whether the scheme is mqtts://.
  std::string ca;                         // The path of a PEM file; empty for the system's CAs.
  std::string cert;                       // The path of the PEM client certificate; may be empty.
  std::string key;                        // The path of its PEM key.
  std::string user;
  std::string password_file;                   // A file with the password on its first line.
  std::string client_id = "$sink/postgresql";  // The same on both nodes.

  bool operator==(const SinkSettings&) const = default;
};

// Parses the text of the file. The error has one line per mistake, such as "PATH:7: KEY: ...".
Result<SinkSettings> parse_sink_settings(std::string_view text, const std::string& path);

}  // namespace tandemq
