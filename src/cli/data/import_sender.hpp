// ImportSender: gathers lines into pages, sends them to a broker, and adds up what it answers. The
// next page goes when the broker has committed the one before.
// Owned by its caller; its thread, which waits.
#pragma once

#include "base/json.hpp"
#include "base/result.hpp"
#include "migrate/import.hpp"

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

namespace tandemq {

class ImportSender {
 public:
  // Whatever answers "import lines" with these arguments.
  using Send = std::function<Result<Json>(const Json& arguments)>;
  using OnRefused = std::function<void(std::uint64_t line, const std::string& reason)>;

  ImportSender(Send send, ExistingSession on_conflict, OnRefused refused)
      : send_(std::move(send)), on_conflict_(on_conflict), on_refused_(std::move(refused)) {}

  // The next line of the file; empty ones are skipped.
  Result<void> add(std::string_view line);
  Result<void> finish();  // Behind the last one.

  [[nodiscard]] std::uint64_t lines() const { return lines_; }  // Given to add().
  // The sums of all answers, as the columns of the command table name them.
  [[nodiscard]] Json totals() const;
  [[nodiscard]] std::uint64_t refused_count() const { return refused_count_; }

 private:
  Result<void> send_page(bool last);

  Send send_;
  ExistingSession on_conflict_;
  OnRefused on_refused_;
  std::string page_;
  std::vector<std::uint64_t> line_numbers_;  // Of the lines of the page, in the file.
  std::uint64_t lines_ = 0;
  Json import_id_;  // As the broker names it; null before its first answer.
  Json imported_ = Json::object();
  std::uint64_t kept_ = 0;
  std::uint64_t expired_ = 0;
  std::uint64_t refused_count_ = 0;
};

}  // namespace tandemq
