#include "config/finding.hpp"

#include "base/fmt.hpp"
#include "config/options/secret_values.hpp"

#include <algorithm>
#include <utility>

namespace tandemq {

void add_error(std::vector<Finding>& findings, std::string text) {
  findings.push_back({Finding::Severity::error, std::move(text)});
}

void add_warning(std::vector<Finding>& findings, std::string text) {
  findings.push_back({Finding::Severity::warning, std::move(text)});
}

bool any_error(const std::vector<Finding>& findings) {
  return std::ranges::count(findings, Finding::Severity::error, &Finding::severity) > 0;
}

std::string report_of(const std::vector<Finding>& findings) {
  std::string report;
  for (const auto& [severity, text] : findings)
    report += fmt::format("{}: {}\n", severity == Finding::Severity::error ? "error" : "warning",
                          without_login(text));
  return report;
}

}  // namespace tandemq
