// mount_point: confines the clients of a listener to a subtree of topics. A prefix such as
// "kitchen/" is added to each topic and filter that they send, and removed from the topics that
// they receive. The broker and its ACL see the full topics. Pure; any thread.
#pragma once

#include "mqtt/packet.hpp"

#include <string_view>

namespace tandemq {

// Prefixes the topics and filters in a PUBLISH, SUBSCRIBE or UNSUBSCRIBE, and a CONNECT's will.
void add_mount_point(mqtt::Packet& packet, std::string_view mount_point);
// Returns the topic without the prefix. A topic outside the mount point, which an older
// subscription of the session can match, is returned unchanged.
std::string_view without_mount_point(std::string_view topic, std::string_view mount_point);

}  // namespace tandemq
