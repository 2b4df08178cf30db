// ImportSender groups the lines of an import into pages, sends them to a broker, and sums the
// counts in the responses. It sends a page only after the broker has committed the previous one. A
// command owns it, and it blocks the main thread.
#pragma once

#include "admin/migrate/import.hpp"
#include "base/json.hpp"
#include "base/result.hpp"

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

namespace tandemq {

class ImportSender {
 public:
  // Executes "import lines" with these arguments, and returns the response.
  using Send = std::function<Result<Json>(const Json& arguments)>;
  // Receives the number of each line that the broker refuses, and the reason.
  using OnRefused = std::function<void(std::uint64_t line, const std::string& reason)>;

  ImportSender(Send send, ExistingSession on_conflict, OnRefused refused)
      : send_(std::move(send)), on_conflict_(on_conflict), on_refused_(std::move(refused)) {}

  // Adds the next line of the file, and sends the page if it is full. Skips empty lines.
  Result<void> add(std::string_view line);
  // Sends the last page, which completes the import.
  Result<void> finish();

  // Returns the number of lines passed to add().
  [[nodiscard]] std::uint64_t lines() const { return lines_; }
  // Returns the summed counts as a record: imported, kept, expired and refused_count.
  [[nodiscard]] Json totals() const;
  [[nodiscard]] std::uint64_t refused_count() const { return refused_count_; }

 private:
  Result<void> send_page(bool last);

  Send send_;
  ExistingSession on_conflict_;
  OnRefused on_refused_;
  std::string page_;
  std::vector<std::uint64_t> line_numbers_;  // The file's line number for each line of the page.
  std::uint64_t lines_ = 0;
  Json import_id_;  // Assigned by the broker; null before its first response.
  Json imported_ = Json::object();
  std::uint64_t kept_ = 0;
  std::uint64_t expired_ = 0;
  std::uint64_t refused_count_ = 0;
};

}  // namespace tandemq
