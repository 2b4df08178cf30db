// console_files: the files of the web console, which are a part of the program. The Makefile puts
// src/console/built into it. Constants.
#pragma once

#include <string>
#include <string_view>

namespace tandemq {

struct ConsoleFile {
  std::string_view path;  // In a URL.
  const char* type;
  std::string_view bytes;
};

// Null: there is no such file.
const ConsoleFile* find_console_file(std::string_view path);
std::string etag_of(const ConsoleFile& file);  // An ETag: another one for other bytes.

}  // namespace tandemq
