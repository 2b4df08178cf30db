#include "admin/monitoring/findings.hpp"

#include "base/fmt.hpp"
#include "base/platform.hpp"

#include <algorithm>
#include <array>
#include <string_view>
#include <utility>

namespace tandemq {
namespace {

constexpr std::size_t kReportBytesMax = 256U << 10U;
constexpr std::array<std::string_view, 4> kStates = {"error", "warning", "not checked", "ok"};

std::size_t urgency_of(const Json& row) {
  const auto* const found = std::find(kStates.begin(), kStates.end(), text_of(row, "state"));
  return static_cast<std::size_t>(found - kStates.begin());
}

bool are_objects(const Json& list) {
  return std::all_of(list.begin(), list.end(), [](const Json& one) { return one.is_object(); });
}

void add_rows(const Json& report, const std::string& node, std::vector<Json>& rows) {
  if (!report.is_object()) {
    rows.push_back({{"node", node},
                    {"state", "not checked"},
                    {"finding", "Run " + advice_for(Advice::doctor_command) + " on that node."}});
    return;
  }
  const Json findings = report.value("findings", Json::array());
  for (const Json& one : findings) {
    Json row{{"node", text_of(report, "node")}};
    row.update(one);
    row["checked_at"] = report["checked_at"];
    rows.push_back(std::move(row));
  }
  if (findings.empty())
    rows.push_back(
        {{"node", text_of(report, "node")},
         {"state", "ok"},
         {"finding", fmt::format("All {} checks passed.", report.value("checks", std::size_t{0}))},
         {"checked_at", report["checked_at"]}});
}

}  // namespace

Result<void> Findings::store(const std::string& node, const std::string& report, Instant now) {
  const Result<Json> all = parse_json(report);
  if (report.size() > kReportBytesMax || !all || !all->is_array())
    return failure("Expected a JSON list of findings, at most 256 KB.");
  Json findings = Json::array();
  if (!are_objects(*all)) return failure("A finding is not a JSON object.");
  for (const Json& one : *all) {
    const Json finding{{"state", text_of(one, "state")},
                       {"check", text_of(one, "check")},
                       {"finding", text_of(one, "finding")}};
    if (urgency_of(finding) == kStates.size())
      return failure("A finding has the state '{}'; expected ok, warning or error.",
                     text_of(one, "state"));
    if (text_of(one, "state") != "ok") findings.push_back(finding);
  }
  ours_ = {{"node", node},
           {"checked_at", now.ms},
           {"checks", all->size()},
           {"findings", std::move(findings)}};
  return {};
}

std::string Findings::own_report() const {
  return ours_.is_null() ? std::string() : json_text(ours_);
}

void Findings::set_peer_report(const std::string& text) {
  const Result<Json> report = parse_json(text);
  if (!report || !report->is_object() || !report->contains("checked_at")) return;
  const auto findings = report->find("findings");
  if (findings != report->end() && findings->is_array() && are_objects(*findings))
    theirs_ = *report;
}

std::vector<Json> Findings::rows(const std::string& node, bool has_peer) const {
  std::vector<Json> rows;
  add_rows(ours_, node, rows);
  if (has_peer) add_rows(theirs_, "the other node", rows);
  std::stable_sort(rows.begin(), rows.end(),
                   [](const Json& a, const Json& b) { return urgency_of(a) < urgency_of(b); });
  return rows;
}

}  // namespace tandemq
