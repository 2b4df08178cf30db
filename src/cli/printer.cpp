#include "cli/printer.hpp"

#include "base/fmt.hpp"
#include "base/format.hpp"

#include <cstddef>
#include <utility>

namespace tandemq {
namespace {

constexpr std::size_t kRowBatchSize = 1'000;  // The number of rows that are aligned together.

}  // namespace

std::string Printer::add_line(std::string_view line, Instant now) {
  Result<Json> value = parse_json(line);
  if (!value || !value->is_object()) {
    error_ = "The broker sent a line that is not a JSON object.";
    return {};
  }
  if (value->contains("error")) {
    error_ = (*value)["error"].get<std::string>();
    return {};
  }
  if (json_) return sanitize_json(line) + "\n";
  if (value->contains("omitted")) {
    const std::string count = format_count((*value)["omitted"].get<std::uint64_t>());
    return fmt::format("{}({} left out: they arrived faster than they could be read)\n", flush(now),
                       count);
  }
  if (value->contains("note")) {
    // A response that has only notes gets no headings.
    const bool is_first = notes_++ == 0 && (printed_ || !rows_.empty());
    const std::string rows = is_first ? flush(now) + "\n" : std::string();
    printed_ = true;
    return fmt::format("{}{}\n", rows,
                       wrap(sanitize((*value)["note"].get<std::string>()), screen_.columns));
  }
  if (command_.response == Command::Response::record)
    return show_record(command_.columns, *value, now, screen_);
  const std::string heading = live_ && command_.name == "clients top" ? begin_sample(*value) : "";
  rows_.push_back(std::move(*value));
  return live_ || rows_.size() == kRowBatchSize ? heading + flush(now) : std::string();
}

// Starts a new table for each sample of `clients top`, and returns the line with its time.
std::string Printer::begin_sample(const Json& row) {
  const std::int64_t at_ms = row.value("at", std::int64_t{0});
  if (std::exchange(sample_ms_, at_ms) == at_ms) return {};
  table_ = RowTable(command_.columns, screen_);
  return fmt::format("{}{}\n", printed_ ? "\n" : "", format_time(Instant{at_ms}));
}

std::string Printer::finish(bool complete, Instant now) {
  const bool is_table = !json_ && command_.response != Command::Response::record;
  const bool only_titles = is_table && complete && error_.empty() && !printed_;
  return only_titles || !rows_.empty() ? flush(now) : std::string();
}

std::string Printer::flush(Instant now) {
  printed_ = true;
  return table_.add(std::exchange(rows_, {}), now);
}

}  // namespace tandemq
