#include "migrate/import_desk.hpp"

#include "base/text.hpp"

#include <memory>
#include <string_view>
#include <utility>

namespace tandemq {
namespace {

constexpr Milliseconds kImportIdleTimeout = 60s;  // Since the last page of an unfinished import.

void put_log_time(Line& line, Milliseconds ahead) {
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

SessionHere session_here(const Json& arguments) {
  if (arguments.value("replace", false)) return SessionHere::replace;
  return arguments.value("merge", false) ? SessionHere::merge : SessionHere::keep;
}

}  // namespace

Result<ImportPage> read_import_page(const Json& arguments, Milliseconds ahead) {
  ImportPage page;
  page.import = arguments.value("import", std::uint32_t{0});
  page.here = session_here(arguments);
  page.last = arguments.value("last", false);
  std::string_view text = arguments.find("lines")->get_ref<const std::string&>();
  for (std::size_t place = 0; !text.empty(); ++place) {
    if (place == kImportPageLines) return failure("These are more than 1,000 lines.");
    auto line = parse_line(take_until(text, '\n'));
    if (line) {
      put_log_time(*line, ahead);
      page.lines.push_back(std::move(*line));
      page.places.push_back(place);
    } else {
      page.unread.push_back({place, std::move(line.error().text)});
    }
  }
  return page;
}

Result<ImportAnswer> ImportDesk::take(Step& step, const ImportPage& page) {
  const bool forgotten = used_at_ + kImportIdleTimeout < step.now;
  if (page.import != 0 && (!importer_ || number_ != page.import))
    return failure("Import {} is not under way.", page.import);
  if (page.import == 0 && importer_ && !forgotten)
    return failure(
        "Another import is under way. One that has stopped is forgotten after a minute.");
  if (page.import == 0) {
    importer_.emplace(page.here);
    ++number_;
  }
  used_at_ = step.now;
  auto report = importer_->take(step, page.lines);
  if (!report || page.last) importer_.reset();
  if (!report) return failure(report.error().text + " Nothing of these lines was imported.");
  return ImportAnswer{number_, std::move(*report)};
}

Json to_json(const ImportPage& page, ImportAnswer answer) {
  Json taken = Json::object();
  for (std::size_t i = 0; i < answer.report.taken.size(); ++i)
    taken[std::string(line_type(i))] = answer.report.taken[i];
  for (RefusedLine& refused : answer.report.refused) refused.line = page.places[refused.line];
  Json refused = Json::array();
  const std::vector<RefusedLine>* const kinds[] = {&page.unread, &answer.report.refused};
  for (const std::vector<RefusedLine>* lines : kinds)
    for (const RefusedLine& line : *lines)
      refused.push_back(Json{{"line", line.line + 1}, {"reason", line.why}});
  return {{"import", answer.import},         {"imported", std::move(taken)},
          {"kept", answer.report.kept},      {"expired", answer.report.expired},
          {"refused_count", refused.size()}, {"refused", std::move(refused)}};
}

}  // namespace tandemq
