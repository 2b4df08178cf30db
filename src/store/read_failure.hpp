// Functions for code that reads stored data: they report a failed read, and bypass the page cache.
// Any thread.
#pragma once

#include "store/damage_report.hpp"

#include <string>

namespace tandemq {

// Reports the error as damage, unless it says that the process lacks files, memory or rights.
void report_read_failure(DamageReport& damage, const std::string& error);

// Evicts the clean pages of the file from the page cache, so that the next read goes to the disk.
// Does nothing if the file cannot be opened.
void evict_from_page_cache(const std::string& path);

}  // namespace tandemq
