// Support for the export and import tests: exports a Fixture as text, and imports text into a
// Fixture.
#pragma once

#include "admin/migrate/export.hpp"
#include "admin/migrate/import.hpp"
#include "tests/unit/broker/fixture.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace tandemq {

struct Exported {
  std::vector<std::string> lines;  // Without a header.
  std::size_t pages = 0;
  std::uint64_t left_out = 0;
};
Exported export_of(Fixture& fixture, const ExportScope& scope = {});
std::vector<std::string> of_type(const std::vector<std::string>& lines, std::string_view type);

// One page, as a batch of its own. Every line must parse.
ImportReport import_page(Fixture& fixture, Importer& importer,
                         const std::vector<std::string>& lines);
// Imports everything as one page. Returns the reasons for the refused lines.
std::vector<std::string> import_into(Fixture& fixture, const std::vector<std::string>& lines,
                                     ExistingSession here = ExistingSession::keep);

}  // namespace tandemq
