// The state of topics as Kafka describes them, and the conclusions that the sink draws about their
// replicas and about lost records. Plain values and pure functions; any thread.
#pragma once

#include "base/result.hpp"
#include "sink/kafka/incident.hpp"
#include "sink/kafka/kafka_settings.hpp"

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

namespace tandemq::kafka {

// With the usual min.insync.replicas=2, a topic needs this many replicas to survive a restart.
inline constexpr int kSafeReplicas = 3;

struct TopicState {
  std::int32_t partitions = 0;
  int replicas = 0;  // The lowest number of any partition. Includes servers that are down.
  int in_sync = 0;   // The lowest number of in-sync replicas of any partition.
};

// The state of each topic, or why the topic cannot be used.
using Topics = std::map<std::string, Result<TopicState>>;

// Returns the first error among `names`, or an empty text.
std::string first_error(const Topics& topics, const std::vector<std::string>& names);

// Returns the highest number of replicas among the `out` topics that exist.
int out_replicas(const Topics& topics, const Settings& settings);

// Returns a clause that names those of the sink's own topics that have fewer replicas than both
// kSafeReplicas and an `out` topic, or an empty text.
std::string describe_few_replicas(const Topics& topics, const Settings& settings,
                                  const Names& names);

// Returns a clause that names the topic with the fewest in-sync replicas, among those that the sink
// writes to. Returns an empty text if all replicas are in sync.
std::string describe_absent_replicas(const Topics& topics, const Settings& settings,
                                     const Names& names);

// The offsets that Kafka has given to the records of one transaction in one partition.
struct OffsetRange {
  std::int64_t first = 0;  // Negative if Kafka has not stated the offsets.
  std::int64_t last = 0;
};
using PartitionName = std::pair<std::string, std::int32_t>;  // The topic and the index.
using WrittenOffsets = std::map<PartitionName, OffsetRange>;

// Notices that Kafka has lost committed records, as in an unclean leader election: the new leader
// then assigns their offsets a second time.
class LossWatch {
 public:
  // `has_markers` says whether each commit takes an offset after its records.
  explicit LossWatch(bool has_markers) : has_markers_(has_markers) {}

  // Returns an incident for each partition that has lost records. Each loss is returned once.
  std::vector<Incident> on_written(const WrittenOffsets& offsets, bool is_committed);

 private:
  const bool has_markers_;
  std::map<PartitionName, std::int64_t> ends_;  // The lowest offset that a new record may get.
};

}  // namespace tandemq::kafka
