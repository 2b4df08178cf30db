#include "tests/unit/admin/migrate/transfer_fixture.hpp"

#include "storage/store/bodies.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

namespace tandemq {

Exported export_of(Fixture& fixture, const ExportScope& scope) {
  Exported out;
  ExportCursor cursor;
  ExportText text;
  while (cursor.stage != ExportCursor::Stage::done) {
    ++out.pages;
    REQUIRE(out.pages < 10'000);
    auto page = export_page(fixture.state(), scope, cursor);
    const auto bodies = read_bodies(fixture.store(), text.missing_bodies(page)).bodies;
    for (const Line& line : text.lines(std::move(page), bodies))
      out.lines.push_back(line_text(line));
  }
  out.left_out = text.left_out();
  return out;
}

std::vector<std::string> of_type(const std::vector<std::string>& lines, std::string_view type) {
  const std::string begin = R"({"type":")" + std::string(type) + "\"";
  std::vector<std::string> found;
  std::ranges::copy_if(lines, std::back_inserter(found),
                       [&](const std::string& line) { return line.starts_with(begin); });
  return found;
}

ImportReport import_page(Fixture& fixture, Importer& importer,
                         const std::vector<std::string>& lines) {
  std::vector<Line> page;
  for (const std::string& text : lines) {
    auto line = parse_line(text);
    REQUIRE_MESSAGE(line.has_value(), line.error().text);
    page.push_back(std::move(*line));
  }
  Step step(fixture.context(), fixture.now, fixture.primary().effects());
  auto report = importer.apply(step, page);
  REQUIRE_MESSAGE(report.has_value(), report.error().text);
  fixture.settle();
  return std::move(*report);
}

std::vector<std::string> import_into(Fixture& fixture, const std::vector<std::string>& lines,
                                     ExistingSession here) {
  Importer importer(here);
  std::vector<std::string> reasons;
  for (const RefusedLine& refused : import_page(fixture, importer, lines).refused)
    reasons.push_back(refused.reason);
  return reasons;
}

}  // namespace tandemq
