#include "config/former_options.hpp"

#include <algorithm>
#include <string>

namespace tandemq {
namespace {

constexpr FormerOption kFormerOptions[] = {
    {"auth.http_cache_s", "A login that auth.http_url has granted is remembered for 60 seconds."},
    {"auth.jwt_leeway_s", "The clock of the server that signs tokens may differ by 60 seconds."},
    {"limits.drops_kept", "The last 1000 dropped messages are remembered."},
    {"limits.history_events", "The last 65536 protocol events are remembered."},
    {"mqtt.shared_available", "Clients may use shared subscriptions."},
    {"mqtt.subscription_id_available", "Clients may use subscription identifiers."},
    {"mqtt.wildcard_available", "Clients may subscribe to filters with wildcards."},
    {"store.in_memory",
     "To keep all data in memory, set data.dir to a directory on a tmpfs, such as "
     "/dev/shm/tandemq."},
};

}  // namespace

std::span<const FormerOption> former_options() {
  return kFormerOptions;
}

const FormerOption* find_former_option(std::string_view key) {
  const auto* const found =
      std::find_if(std::begin(kFormerOptions), std::end(kFormerOptions),
                   [&](const FormerOption& option) { return option.key == key; });
  return found == std::end(kFormerOptions) ? nullptr : found;
}

Finding warning_about(const FormerOption& option, std::string_view place) {
  std::string text(place);
  text.append(": remove ").append(option.key);
  text.append(": it is no longer an option and has no effect. ").append(option.instead);
  return {Finding::Weight::warning, std::move(text), true};
}

}  // namespace tandemq
