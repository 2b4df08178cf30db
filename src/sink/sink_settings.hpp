// The sink directory holds the two programs that copy messages out of the broker:
// tandemq-sink-postgresql (postgresql/) and tandemq-kafka (kafka/). Each is an ordinary MQTT client
// in a process of its own, so a slow database cannot stall the broker. Neither stores anything
// itself: the broker queues messages until they are acknowledged. The files here are their shared
// MQTT side.
//
// SinkSettings says how to reach the broker, and which session to open. In the file of a sink, each
// line is KEY = VALUE; see config/key_value.hpp. Plain values and pure functions; any thread.
#pragma once

#include "base/result.hpp"

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

namespace tandemq {

struct SinkSettings {
  // The new subscriptions for which the broker sends its retained messages.
  enum class Retained : std::uint8_t {
    always,
    once,  // Only those that overlap no other, because no message may arrive twice.
    never,
  };

  std::string broker = "mqtt://127.0.0.1:1883";
  std::string broker_host = "127.0.0.1";  // The host in `broker`.
  std::uint16_t broker_port = 1883;       // The port in `broker`.
  bool broker_tls = false;                // Whether the scheme is mqtts://.
  std::string ca;                         // The path of a PEM file; empty for the system's CAs.
  std::string cert;                       // The path of the PEM client certificate; may be empty.
  std::string key;                        // The path of its PEM key.
  std::string user;
  std::string password_file;        // A file with the password on its first line.
  std::string client_id;            // The same on both nodes.
  std::vector<std::string> topics;  // The topic filters; may be empty.
  std::uint16_t window = 1;         // The Receive Maximum.
  bool persistent = true;           // Whether the session outlives the connection.
  Retained retained = Retained::always;

  bool operator==(const SinkSettings&) const = default;
};

struct SinkKey {
  std::string_view name;
  std::function<Result<void>(std::string_view value)> parse;
  bool is_free_text = true;  // Whether the value extends to the end of the line, even after a '#'.
};

// Returns a key that stores its value, which must not be empty, in `field`.
SinkKey text_key(std::string_view name, std::string& field);

// Marks a key whose value cannot contain a '#', so that a comment may follow the value.
SinkKey with_comments(SinkKey key);

// Returns an error unless `text` is a topic filter that a sink can subscribe to.
Result<void> check_sink_filter(std::string_view text);

// Parses the text of a file: the keys that begin with "broker" into `settings`, and the others with
// `keys`. Returns one line per mistake, such as "PATH:7: KEY: ...", or an empty text.
std::string parse_sink_file(std::string_view text, const std::string& path,
                            std::vector<SinkKey> keys, SinkSettings& settings);

}  // namespace tandemq
