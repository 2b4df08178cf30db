#include "admin/migrate/import_coordinator.hpp"

#include "base/text.hpp"

#include <memory>
#include <string_view>
#include <utility>

namespace tandemq {
namespace {

constexpr Milliseconds kImportIdleTimeout = 60s;  // Counts from the last page of an import.

void convert_to_log_time(Line& line, Milliseconds ahead) {
  if (ahead == 0ms) return;
  if (auto* header = std::get_if<HeaderLine>(&line)) {
    header->exported_at += ahead;
  } else if (auto* session = std::get_if<SessionLine>(&line)) {
    session->opened_at += ahead;
    session->suspended_at += ahead;
  } else if (auto* message = std::get_if<MessageLine>(&line)) {
    const auto copy = std::make_shared<Message>(*message->message);
    copy->published_at += ahead;
    copy->expires_at += ahead;
    message->message = copy;
  } else if (auto* will = std::get_if<WillLine>(&line)) {
    will->at += ahead;
  }
}

ExistingSession existing_session_of(const Json& arguments) {
  if (arguments.value("replace", false)) return ExistingSession::replace;
  return arguments.value("merge", false) ? ExistingSession::merge : ExistingSession::keep;
}

}  // namespace

Result<ImportPage> parse_import_page(const Json& arguments, Milliseconds ahead) {
  ImportPage page;
  page.import = arguments.value("import", std::uint32_t{0});
  page.on_existing = existing_session_of(arguments);
  page.last = arguments.value("last", false);
  std::string_view text = arguments.find("lines")->get_ref<const std::string&>();
  for (std::size_t index = 0; !text.empty(); ++index) {
    if (index == kImportPageLines) return failure("A request may have at most 1,000 lines.");
    auto line = parse_line(take_until(text, '\n'));
    if (line) {
      convert_to_log_time(*line, ahead);
      page.lines.push_back(std::move(*line));
      page.line_indexes.push_back(index);
    } else {
      page.unparsed.push_back({index, std::move(line.error().text)});
    }
  }
  return page;
}

Result<ImportResponse> ImportCoordinator::apply(Step& step, const ImportPage& page) {
  const bool expired = used_at_ + kImportIdleTimeout < step.now;
  if (page.import != 0 && (!importer_ || number_ != page.import))
    return failure("Import {} is not under way.", page.import);
  if (page.import == 0 && importer_ && !expired)
    return failure("Another import is under way. An abandoned one expires after a minute.");
  if (page.import == 0) {
    importer_.emplace(page.on_existing);
    ++number_;
  }
  used_at_ = step.now;
  auto report = importer_->apply(step, page.lines);
  if (!report || page.last) importer_.reset();
  if (!report) return failure(report.error().text + " None of these lines was imported.");
  return ImportResponse{number_, std::move(*report)};
}

Json to_json(const ImportPage& page, ImportResponse response) {
  Json imported = Json::object();
  for (std::size_t i = 0; i < response.report.imported.size(); ++i)
    imported[std::string(line_type(i))] = response.report.imported[i];
  for (RefusedLine& refused : response.report.refused)
    refused.line = page.line_indexes[refused.line];
  Json refused = Json::array();
  const std::vector<RefusedLine>* const kinds[] = {&page.unparsed, &response.report.refused};
  for (const std::vector<RefusedLine>* lines : kinds)
    for (const RefusedLine& line : *lines)
      refused.push_back(Json{{"line", line.line + 1}, {"reason", line.reason}});
  return {{"import", response.import},       {"imported", std::move(imported)},
          {"kept", response.report.kept},    {"expired", response.report.expired},
          {"refused_count", refused.size()}, {"refused", std::move(refused)}};
}

}  // namespace tandemq
