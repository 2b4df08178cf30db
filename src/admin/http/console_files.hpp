// console_files: the web console's files, which the build embeds from src/admin/console/built.
// Constants; any thread.
#pragma once

#include <string>
#include <string_view>

namespace tandemq {

struct ConsoleFile {
  std::string_view path;  // The path in the URL.
  const char* type;
  std::string_view bytes;
};

// Returns the embedded file for this URL path, or null if there is none.
const ConsoleFile* find_console_file(std::string_view path);
std::string etag_of(const ConsoleFile& file);  // Returns a quoted checksum of the content.

}  // namespace tandemq
