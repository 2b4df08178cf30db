#include "sink/postgresql/sink_errors.hpp"

#include <algorithm>
#include <array>

namespace tandemq {
namespace {

struct Advice {
  std::string_view state;  // An SQLSTATE or a prefix of one.
  std::string_view text;
};
constexpr std::string_view kCompareTable =
    "compare the table with the output of 'tandemq-sink-postgresql --print-schema'";
// The first matching entry applies.
constexpr std::array kAdvice = {
    Advice{"42501",
           "grant the user INSERT and SELECT on the table, or CREATE on the schema, and check the "
           "row security policies"},
    Advice{"3F000", "create the schema"},
    Advice{"42", kCompareTable},
    Advice{"22", kCompareTable},
    Advice{"23", "check the constraints of the table"},
    Advice{"P0", "check the triggers of the table"},
    Advice{"53100", "free disk space on the database server"},
    Advice{"53300", "raise max_connections of the database server"},
    Advice{kReadOnlyState,
           "unless a failover is under way, add the read-write server to 'database'"},
};

// No row causes these errors: connection, transaction state, deadlock, resources, locks, shutdown,
// I/O and corruption. Any other code may come from a trigger that rejects one row.
constexpr std::array<std::string_view, 9> kServerErrorStates = {"08", "25", "40",    "53",   "55",
                                                                "57", "58", "XX001", "XX002"};

}  // namespace

Insertion classify_error(const DatabaseError& error) {
  const auto begins = [&](std::string_view prefix) { return error.state.starts_with(prefix); };
  Insertion result{Insertion::Kind::refused, std::string(error.text)};
  if (error.state == "22P05") result.kind = Insertion::Kind::untranslatable;
  if (error.state.empty() ||
      std::any_of(kServerErrorStates.begin(), kServerErrorStates.end(), begins))
    result.kind = Insertion::Kind::failed;
  const auto advice = std::find_if(kAdvice.begin(), kAdvice.end(),
                                   [&](const Advice& one) { return begins(one.state); });
  if (advice != kAdvice.end()) result.advice = advice->text;
  if (error.state == "23514" && !error.names_constraint)
    result.advice = "create a partition for the time of these messages";
  return result;
}

}  // namespace tandemq
