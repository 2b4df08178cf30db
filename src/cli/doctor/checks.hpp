// The checks of `tandemqctl doctor`. Each check reports its result in one line, with advice if
// something is wrong. To add a check, write a function over Facts and add a row to the table in
// checks.cpp. Pure.
#pragma once

#include "cli/doctor/facts.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace tandemq::doctor {

struct Diagnosis {
  enum class Level : std::uint8_t { ok, warning, error };
  std::string_view check;
  Level level{};
  std::string text;  // One line.
  // Whether only doctor can find this, so that it must submit a warning or an error as a problem.
  bool is_submitted = false;
};

std::string_view name_of(Diagnosis::Level level);
// Runs all checks in the order of the table. A check that does not apply adds no result.
std::vector<Diagnosis> run_checks(const Facts& facts);

// Collects the results of the checks.
class Report {
 public:
  // Names the check to which the following results belong.
  void begin(std::string_view check) { check_ = check; }
  // Sets Diagnosis::is_submitted for the following results.
  void set_submitted(bool is_submitted) { is_submitted_ = is_submitted; }
  void ok(std::string text) { add(Diagnosis::Level::ok, std::move(text)); }
  void warning(std::string text) { add(Diagnosis::Level::warning, std::move(text)); }
  void error(std::string text) { add(Diagnosis::Level::error, std::move(text)); }
  [[nodiscard]] std::size_t count() const { return diagnoses_.size(); }
  std::vector<Diagnosis> take() { return std::move(diagnoses_); }

 private:
  void add(Diagnosis::Level level, std::string text);

  std::string_view check_;
  bool is_submitted_ = false;
  std::vector<Diagnosis> diagnoses_;
};

// Checks the vip.* settings and that only the primary has the virtual IP. Adds the results to
// `report`.
void check_vip(const Facts& facts, Report& report);
// Checks that keepalived runs and that its configuration follows the broker's role. Adds the
// results to `report`; adds none without vip.role_file.
void check_keepalived(const Facts& facts, Report& report);

}  // namespace tandemq::doctor
