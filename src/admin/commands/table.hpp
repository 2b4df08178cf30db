// table: answers as a person reads them: a record as lines of title and value, rows as a table,
// sizes and times in words. Text that came from clients is made harmless for a terminal. Pure: what
// time it is comes in.
#pragma once

#include "admin/commands/command.hpp"
#include "base/json.hpp"
#include "base/time.hpp"
#include "base/utf8.hpp"
#include "base/wrap.hpp"

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace tandemq {

std::string show_value(const Json& record, const CommandColumn& column, Instant now);
std::string show_record(std::span<const CommandColumn> columns, const Json& record, Instant now,
                        const Screen& screen = {});

// Columns as wide as the widest value so far; the last one is as long as it is. On a terminal that
// is too narrow for the first rows minor columns are left out, and the last one is wrapped. If that
// is not enough, a row goes on in the next line after a long name: no name is cut.
class RowTable {
 public:
  explicit RowTable(std::span<const CommandColumn> columns, const Screen& screen = {})
      : columns_(columns.begin(), columns.end()), screen_(screen) {}

  // The lines of these rows, with the titles before the first.
  std::string add(const std::vector<Json>& rows, Instant now);

 private:
  using Cells = std::vector<std::string>;
  void choose_columns(std::vector<Cells>& lines);
  [[nodiscard]] bool fits(std::size_t wrapped_min) const;
  bool narrow(const std::vector<Cells>& lines);
  void widen(const Cells& cells);
  void widen_if_it_fits(const Cells& cells);
  [[nodiscard]] std::string line(const Cells& cells) const;
  [[nodiscard]] std::string coloured(std::size_t column, const std::string& cell) const;

  std::vector<CommandColumn> columns_;  // Those that are shown.
  Screen screen_;
  std::vector<std::size_t> widths_;  // Empty before the first rows.
};

}  // namespace tandemq
