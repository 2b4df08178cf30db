// Term: the period during which one node is primary, as in Raft. A term is stored durably before
// its first record, which begins with TermStart, so a log shows which node wrote each record. A
// term includes the node's id, so two nodes that claim the same counter get different terms.
// Plain values.
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <vector>

namespace tandemq {

// Terms are ordered by counter, then by node.
struct Term {
  std::uint64_t counter = 0;
  std::uint64_t node = 0;
  auto operator<=>(const Term&) const = default;
};

using Lsn = std::uint64_t;  // Log sequence number: the first record has 1.

struct TermBegin {
  Term term;
  Lsn first = 0;  // The LSN of the term's first record.
  bool operator==(const TermBegin&) const = default;
};

using TermHistory = std::vector<TermBegin>;  // Oldest first.

// The maximum length of a TermHistory. Older terms are dropped.
inline constexpr std::size_t kTermsKept = 100;

}  // namespace tandemq
