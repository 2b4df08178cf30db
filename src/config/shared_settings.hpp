// shared_settings: which settings the two nodes of a pair have alike, because clients would meet
// others after a failover, and the files that they name. What is left is about one machine. The
// nodes compare them, and `tandemqctl pair` copies them. Pure.
#pragma once

#include "config/config.hpp"
#include "config/options.hpp"

#include <functional>
#include <string>
#include <string_view>
#include <vector>

namespace tandemq {

// Not listener: see below.
bool is_shared(const ConfigOption& option);
// Of the shared ones those that are about the pair. A follower at another site has the others only.
bool is_of_pair(std::string_view key);
// One at every address of the machine, or at the virtual one. Other addresses are each node's own.
bool is_shared(const ListenerConfig& listener, const Config& config);
// Its value is the path of a file whose content counts.
bool names_file(const ConfigOption& option);
// The files of all of them, and those of the listeners.
std::vector<std::string> shared_files(const Config& config);

// Returns the name that takes the place of `path`. `what` is "cert", "key", ... or a key.
using Rename = std::function<std::string(std::string_view what, const std::string& path)>;
// The URL of the listener with other names of its files.
std::string with_files(const ListenerConfig& listener, const Rename& rename);
// Whether two certificates in PEM are for the same names, as an old one and its renewal are.
bool have_same_names(std::string_view one, std::string_view other);

}  // namespace tandemq
