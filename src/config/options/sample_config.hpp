// Generates etc/tandemq.conf, docs/man/tandemq.conf.5 and the list of keys in --help from the
// option table. Tests check that the files are up to date. Pure functions; any thread.
#pragma once

#include <string>

namespace tandemq {

std::string sample_config();
std::string config_man_page();  // Returns roff source.
std::string key_list();         // Returns one "--key=default" line per key.

}  // namespace tandemq
