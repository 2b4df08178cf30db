// shared_settings: which settings the two nodes of a pair have alike, because clients would meet
// others after a failover, and the files that they name. What is left is about one machine. Those
// that a reload can change travel in the log (settings/config_items.hpp). The nodes compare the
// others, and `tandemqctl pair` copies them. Pure.
#pragma once

#include "config/config.hpp"
#include "config/options/options.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace tandemq {

// Not listener: see below.
bool is_shared(const ConfigOption& option);
// Of the shared ones those that are about the pair. A follower at another site has the others only.
bool is_pair_setting(std::string_view key);
// One at every address of the machine, or at the virtual one. Other addresses are each node's own.
bool is_shared(const ListenerConfig& listener, const Config& config);
// Its value is the path of a file whose content counts.
bool names_file(const ConfigOption& option);
// The files of all of them, and those of the listeners.
std::vector<std::string> shared_files(const Config& config);

// The path that a parameter of the URL names, such as "cert". Empty: the listener names none.
std::string listener_file(const ListenerConfig& listener, std::string_view parameter);

}  // namespace tandemq
