// Classifies PostgreSQL errors, and suggests remedies. Pure; any thread.
#pragma once

#include "sink/postgresql/sink_store.hpp"

#include <string_view>

namespace tandemq {

// The SQLSTATE of a write to a standby.
inline constexpr std::string_view kReadOnlyState = "25006";

struct DatabaseError {
  std::string_view state;         // The SQLSTATE; empty if the connection was lost.
  std::string_view text;          // PostgreSQL's message.
  bool names_constraint = false;  // Whether the error names a violated constraint.
};

// Returns whether the rows were refused or the server failed, with advice for known errors.
Insertion classify_error(const DatabaseError& error);

}  // namespace tandemq
