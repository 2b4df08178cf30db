// Presents the SparkplugView to the operator: the rows of `tandemqctl sparkplug`, the result of a
// takeover, and the problems that no single message reveals. Core thread.
#pragma once

#include "broker/context.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace tandemq {

struct SparkplugReport {
  std::string_view kind;   // host | node | device
  std::string name;        // HOST, GROUP/NODE or GROUP/NODE/DEVICE.
  std::string_view state;  // docs/guides/sparkplug.md lists the words.
  std::string client_id;
  Instant since{};  // This time and the next two are zero if unknown.
  Instant birth_at{};
  Instant data_at{};
  // The rest is for nodes. See SparkplugNode.
  std::string birth_seen_by{};
  std::uint64_t gaps = 0;
  std::uint64_t rebirths = 0;
  std::uint64_t unreadable = 0;
};

struct SparkplugCursor {
  std::string node;    // The last node listed, or empty before the first page.
  std::string device;  // The last device listed for that node.
  bool done = false;
};

// Returns the next page: first the hosts, then each node followed by its devices.
std::vector<SparkplugReport> list_sparkplug(const BrokerContext& context, SparkplugCursor& cursor);

// Returns a text such as "212 of 214 nodes are back and known to scada; missing: plant/oven-2,
// plant/press-7.", or an empty one if no node lost its connection in the takeover.
std::string takeover_summary(const SparkplugView& view);

// Finds problems with Sparkplug hosts and nodes. Owned by ProblemWatch.
class SparkplugWatch {
 public:
  // Records the problems of all Sparkplug hosts and of the next 1,000 nodes. If the view is full,
  // also removes those nodes that are offline. Call it about twice a second.
  void poll(BrokerContext& context, Instant now);

 private:
  std::string next_node_;
};

}  // namespace tandemq
