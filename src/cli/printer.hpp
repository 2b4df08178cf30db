// Printer: the lines of an answer, as what tandemqctl prints: JSON as it came, or for a person a
// record, or a table. Rows of a list are gathered so that their columns fit; live ones are not.
// Owned by main. Touches no file: the text comes back.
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

  std::string add_line(std::string_view line, Instant now);
  // Behind the last line. A list that came whole has its titles even if it has no rows.
  std::string finish(bool complete, Instant now);

  // What an answer that began well said at its end; empty if nothing went wrong.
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
  std::size_t notes_ = 0;       // They come behind the rows.
  std::int64_t sample_ms_ = 0;  // The time of the last row of `clients top`.
  std::string error_;
};

}  // namespace tandemq
