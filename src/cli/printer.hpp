// Printer formats the lines of a response for output: as JSON, or as a record or a table for
// people. It buffers the rows of a list to align their columns, but not those of a live stream. It
// returns the text and writes nothing itself. A command owns it, in the main thread.
#pragma once

#include "admin/commands/command.hpp"
#include "admin/commands/table.hpp"
#include "base/time.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace tandemq {

class Printer {
 public:
  Printer(const Command& command, bool json, bool live, const Screen& screen = {})
      : command_(command),
        json_(json),
        live_(live),
        screen_(screen),
        table_(command.columns, screen) {}

  // Adds one JSON line, and returns the text that can be printed now, which may be empty.
  std::string add_line(std::string_view line, Instant now);
  // Returns the remaining text after the last line. A `complete` list gets its headings even if it
  // has no rows.
  std::string finish(bool complete, Instant now);

  // Returns the error that ended the response, or an empty string.
  [[nodiscard]] const std::string& error() const { return error_; }

 private:
  std::string flush(Instant now);
  std::string begin_sample(const Json& row);

  const Command& command_;
  bool json_;
  bool live_;
  Screen screen_;
  RowTable table_;
  std::vector<Json> rows_;
  bool printed_ = false;
  std::size_t notes_ = 0;       // The number of notes so far. Notes follow the rows.
  std::int64_t sample_ms_ = 0;  // The time of the last row of `clients top`.
  std::string error_;
};

}  // namespace tandemq
