#include "sink/kafka/topic_state.hpp"

#include "base/fmt.hpp"
#include "base/text.hpp"

#include <algorithm>
#include <climits>

namespace tandemq::kafka {
namespace {

// Returns a state without replicas if Kafka has not described the topic.
TopicState state_in(const Topics& topics, const std::string& name) {
  const auto found = topics.find(name);
  return found == topics.end() ? TopicState() : found->second.value_or(TopicState());
}

}  // namespace

std::string first_error(const Topics& topics, const std::vector<std::string>& names) {
  for (const std::string& name : names)
    if (const auto& topic = topics.at(name); !topic) return topic.error().text;
  return {};
}

int out_replicas(const Topics& topics, const Settings& settings) {
  int most = 0;
  for (const OutRoute& route : settings.out)
    most = std::max(most, state_in(topics, route.topic).replicas);
  return most;
}

std::string describe_few_replicas(const Topics& topics, const Settings& settings,
                                  const Names& names) {
  const int needed = std::min(out_replicas(topics, settings), kSafeReplicas);
  std::string text;
  for (const std::string& name : own_topics(settings, names))
    if (const int replicas = state_in(topics, name).replicas; replicas > 0 && replicas < needed)
      append_item(text,
                  fmt::format("the topic {} has {} instead of {}", quote(name),
                              plural(static_cast<std::uint64_t>(replicas), "replica"), needed));
  return text;
}

std::string describe_absent_replicas(const Topics& topics, const Settings& settings,
                                     const Names& names) {
  int fewest = INT_MAX;
  std::string text;
  for (const std::string& name : written_topics(settings, names)) {
    const TopicState state = state_in(topics, name);
    if (state.in_sync >= std::min(state.replicas, fewest)) continue;
    fewest = state.in_sync;
    text = fmt::format(
        "the topic {} has {} of {} replicas in sync, which may be below its min.insync.replicas",
        quote(name), state.in_sync, state.replicas);
  }
  return text;
}

std::vector<Incident> LossWatch::on_written(const WrittenOffsets& offsets, bool is_committed) {
  std::vector<Incident> losses;
  for (const auto& [partition, range] : offsets) {
    if (range.first < 0) continue;
    std::int64_t& end = ends_[partition];
    if (range.first < end) {
      losses.push_back(
          {mqtt::SinkReport::lost_records,
           fmt::format("Kafka has lost the committed offsets {} to {} of {}, partition {}",
                       range.first, end - 1, quote(partition.first), partition.second)});
      end = range.first;
    }
    if (is_committed) end = range.last + (has_markers_ ? 2 : 1);
  }
  return losses;
}

}  // namespace tandemq::kafka
