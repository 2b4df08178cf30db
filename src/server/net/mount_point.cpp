#include "server/net/mount_point.hpp"

#include "mqtt/topic/name.hpp"

#include <string>
#include <variant>

namespace tandemq {
namespace {

// An empty topic stays empty: it stands for a topic alias, or is an error.
void add_to_topic(std::string& topic, std::string_view mount_point) {
  if (!topic.empty()) topic.insert(0, mount_point);
}

void add_to_filter(std::string& filter, std::string_view mount_point) {
  filter = expand_queue(std::move(filter));
  const auto shared = split_shared(filter);
  if (!shared) return add_to_topic(filter, mount_point);
  filter.insert(filter.size() - shared->filter.size(), mount_point);
}

}  // namespace

void add_mount_point(mqtt::Packet& packet, std::string_view mount_point) {
  if (auto* publish = std::get_if<mqtt::Publish>(&packet)) {
    add_to_topic(publish->topic, mount_point);
  } else if (auto* subscribe = std::get_if<mqtt::Subscribe>(&packet)) {
    for (mqtt::SubscribeEntry& entry : subscribe->entries) add_to_filter(entry.filter, mount_point);
  } else if (auto* unsubscribe = std::get_if<mqtt::Unsubscribe>(&packet)) {
    for (std::string& filter : unsubscribe->filters) add_to_filter(filter, mount_point);
  } else if (auto* connect = std::get_if<mqtt::Connect>(&packet)) {
    if (connect->will) add_to_topic(connect->will->topic, mount_point);
  }
}

std::string_view without_mount_point(std::string_view topic, std::string_view mount_point) {
  if (topic.size() > mount_point.size() && topic.starts_with(mount_point))
    topic.remove_prefix(mount_point.size());
  return topic;
}

}  // namespace tandemq
