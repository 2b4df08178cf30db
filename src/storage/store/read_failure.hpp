// Helpers for code that reads stored data: they classify and report a failed read, and bypass the
// page cache. Any thread.
#pragma once

#include "base/result.hpp"
#include "storage/store/damage_report.hpp"

#include <string>

namespace tandemq {

// Returns `system` if the text of a failed read names an errno such as EMFILE or EACCES, and
// otherwise `damage`.
Error::Cause cause_of(const std::string& error);
// Adds the error of a failed read to `damage`, unless it only names a lack of resources or rights.
void report_read_failure(DamageReport& damage, const std::string& error);
// Returns the error, with a line on how to repair the store if the cause is damage. Call it only
// for the store of a stopped node. The advice does not fit a backup, or a node that is running.
Error with_repair_advice(Error error);

// Evicts the clean pages of the file from the page cache, so that the next read goes to the disk.
// Does nothing if the file cannot be opened.
void evict_from_page_cache(const std::string& path);

}  // namespace tandemq
