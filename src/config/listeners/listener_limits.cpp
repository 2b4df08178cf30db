#include "config/listeners/listener_limits.hpp"

#include "base/ensure.hpp"
#include "config/options/options.hpp"

namespace tandemq {

ListenerLimits::ListenerLimits(const Config& config)
    : limits_{config.limits}, buffers_(buffer_sizes(config.memory)) {
  for (const ListenerConfig& listener : config.listeners) {
    Config own;
    own.limits = config.limits;
    for (const ListenerLimit& limit : listener.limits) {
      const auto applied = set_value(own, *find_option(limit.key), limit.value);
      ENSURE(applied.has_value(), "the value was looked at when the URL was read");
    }
    if (own.limits.max_connections == 0) own.limits.max_connections = config.limits.max_connections;
    own.limits.compatibility = listener.compatibility;
    own.limits.versions = listener.versions;
    own.limits.mount_point = listener.mount_point;
    own.limits.client_id_prefix = listener.client_id_prefix;
    own.limits.client_id_is_user = listener.client_id_is_user;
    limits_.push_back(own.limits);
  }
}

}  // namespace tandemq
