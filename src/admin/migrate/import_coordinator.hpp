// ImportCoordinator: applies the pages of the command "import lines" to a broker, one import at a
// time. The command's handler owns it in a running broker, and tandemqctl for an offline store.
// apply() runs on the core thread; the free functions run on any thread.
#pragma once

#include "admin/migrate/import.hpp"
#include "base/json.hpp"
#include "base/result.hpp"
#include "base/time.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

namespace tandemq {

struct ImportPage {
  std::vector<Line> lines;
  std::vector<std::size_t> line_indexes;  // The index in the request of each of `lines`.
  std::vector<RefusedLine> unparsed;
  std::uint32_t import = 0;  // The number of the import; 0 starts a new one.
  ExistingSession on_existing = ExistingSession::keep;
  bool last = false;
};

struct ImportResponse {
  std::uint32_t import = 0;
  ImportReport report;
};

// Parses the arguments of "import lines", and adds `ahead` to each time to convert wall-clock time
// to log time. Invalid lines go to `unparsed`. Fails if there are more than kImportPageLines lines.
Result<ImportPage> parse_import_page(const Json& arguments, Milliseconds ahead);
// Returns the response of "import lines", in which the lines of the request are numbered from 1.
Json to_json(const ImportPage& page, ImportResponse response);

class ImportCoordinator {
 public:
  // Imports one page. Fails if the page's import is not under way, if another import is, or if the
  // disk is nearly full. An import that has been idle for a minute yields to a new one.
  Result<ImportResponse> apply(Step& step, const ImportPage& page);

 private:
  std::uint32_t number_ = 0;  // The number of the latest import.
  Instant used_at_;
  std::optional<Importer> importer_;  // Empty if no import is under way.
};

}  // namespace tandemq
