// ImportCoordinator: applies the pages of "import lines" to a broker, one import at a time. It is
// used by a running broker, and by tandemqctl on an offline store. parse_import_page() and
// to_json() may be called by any thread, take() by the core's.
#pragma once

#include "base/json.hpp"
#include "base/result.hpp"
#include "base/time.hpp"
#include "migrate/import.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

namespace tandemq {

struct ImportPage {
  std::vector<Line> lines;
  std::vector<std::size_t> line_indexes;  // Of the lines in the request.
  std::vector<RefusedLine> unparsed;
  std::uint32_t import = 0;  // 0: a new one.
  ExistingSession on_existing = ExistingSession::keep;
  bool last = false;
};

struct ImportResponse {
  std::uint32_t import = 0;
  ImportReport report;
};

// Files have wall time; the time of the log is `ahead` before it.
Result<ImportPage> parse_import_page(const Json& arguments, Milliseconds ahead);
Json to_json(const ImportPage& page, ImportResponse response);

class ImportCoordinator {
 public:
  Result<ImportResponse> apply(Step& step, const ImportPage& page);

 private:
  std::uint32_t number_ = 0;  // Of the last import that began.
  Instant used_at_;
  std::optional<Importer> importer_;  // Nothing: none is under way.
};

}  // namespace tandemq
