#include "cli/data/import_sender.hpp"

#include <utility>

namespace tandemq {

Result<void> ImportSender::add(std::string_view line) {
  ++lines_;
  if (line.ends_with('\r')) line.remove_suffix(1);
  if (line.empty()) return {};
  const bool full =
      line_numbers_.size() == kImportPageLines || page_.size() + line.size() > kImportPageBytes;
  if (full && !line_numbers_.empty()) {
    if (auto sent = send_page(false); !sent) return sent;
  }
  if (!line_numbers_.empty()) page_ += '\n';
  page_ += line;
  line_numbers_.push_back(lines_);
  return {};
}

Result<void> ImportSender::finish() {
  return send_page(true);
}

Result<void> ImportSender::send_page(bool last) {
  Json arguments{{"lines", std::move(page_)}};
  if (!import_id_.is_null()) arguments["import"] = import_id_;
  if (on_conflict_ == ExistingSession::replace) arguments["replace"] = true;
  if (on_conflict_ == ExistingSession::merge) arguments["merge"] = true;
  if (last) arguments["last"] = true;
  const TRY(response, send_(arguments));
  import_id_ = response->value("import", Json());
  for (const auto& [type, count] : response->at("imported").items())
    imported_[type] = imported_.value(type, std::uint64_t{0}) + count.get<std::uint64_t>();
  kept_ += response->value("kept", std::uint64_t{0});
  expired_ += response->value("expired", std::uint64_t{0});
  for (const Json& refused : response->at("refused")) {
    ++refused_count_;
    const std::uint64_t place = refused.value("line", std::uint64_t{1}) - 1;
    if (place < line_numbers_.size())
      on_refused_(line_numbers_[place], refused.value("reason", std::string()));
  }
  page_.clear();
  line_numbers_.clear();
  return {};
}

Json ImportSender::totals() const {
  return {{"imported", imported_},
          {"kept", kept_},
          {"expired", expired_},
          {"refused_count", refused_count_}};
}

}  // namespace tandemq
