// sink_errors: what an error of PostgreSQL means for the rows, and what to do about it. Pure.
#pragma once

#include "sink/sink_store.hpp"

#include <string_view>

namespace tandemq {

struct DatabaseError {
  std::string_view state;         // SQLSTATE, five characters; empty: the connection is lost.
  std::string_view text;          // What PostgreSQL says.
  bool names_constraint = false;  // Of the table, which the row breaks.
};

Insertion classify_error(const DatabaseError& error);

}  // namespace tandemq
