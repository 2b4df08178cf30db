#include "config/finding.hpp"

#include "base/fmt.hpp"
#include "config/options/secret_values.hpp"

#include <algorithm>

namespace tandemq {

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
