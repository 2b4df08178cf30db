// Settings of one run of the load generator, and the table that reads them from the command line.
// Owner: main; everybody else reads.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.hpp"

namespace tandemq {

struct Settings {
  std::string scenario;  // A name of the table in settings.cpp.
  std::string host = "127.0.0.1";
  std::uint32_t port = 1883;
  std::string user;  // Empty: the clients are anonymous.
  std::string password;
  std::uint32_t pid = 0;          // The broker's process; 0: its CPU and memory are not measured.
  std::uint32_t standby_pid = 0;  // A second process, whose CPU time is added to the broker's.
  std::uint32_t third_pid = 0;    // A third process, whose CPU time is also added.
  std::uint32_t connections = 100;
  std::uint32_t subscribers = 1;  // The number of subscribers in 'fan-in' and 'plant'.
  std::uint32_t retained = 0;     // The topics of each publisher; 0: one, which is not retained.
  std::uint32_t messages = 0;  // To publish after the warm-up, all publishers together; 0: seconds.
  std::uint32_t seconds = 5;
  std::uint32_t warmup_ms = 500;
  std::uint32_t size = 100;  // Bytes of payload.
  std::uint32_t qos = 0;
  std::uint32_t version = 4;
  std::uint32_t batch = 1;
  std::uint32_t window = 0;          // 0: as many as batch.
  std::uint32_t rate = 0;            // Messages a second; 0: the scenario's own.
  std::uint32_t filters = 0;         // Extra wildcard filters per subscriber.
  std::uint32_t peer_connector = 0;  // The port of a second broker; 0: there is none.
  std::uint32_t harmed = 500;        // For 'crowd': clients that die or freeze.
  std::string topic = "bench";       // The first level of each topic.
  std::string dir = ".";             // A directory on the broker's disk.
  std::string syncs;  // A file with the broker's count of syncs; empty: the disk is not measured.
  std::string make;   // For 'recovery': only create the store, in this directory.
  std::string tls;    // The CA file for the broker's certificate; empty: plain TCP.
  bool user_each = false;
  bool persistent = false;
  bool sleep = false;  // For 'latency': sleep between messages instead of spinning.
  bool json = false;
};

std::string usage();
Result<Settings> parse_settings(const std::vector<std::string_view>& arguments);

}  // namespace tandemq
