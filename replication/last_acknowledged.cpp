#include "replication/last_acknowledged.hpp"

#include "storage/journal/acknowledgements.hpp"

namespace tandemq {
namespace {

constexpr Lsn kRoutineRecordsMax = 100'000;  // Limits the delay of a start.

bool has_only_routine(const Store& store, Lsn first, Lsn last) {
  if (first < store.first_lsn() || last - first >= kRoutineRecordsMax) return false;
  Lsn next = first;
  static_cast<void>(store.read(first, [&](Lsn, ByteView bytes) {
    const auto record = open_record(bytes);
    return record && !acknowledges(*record) && ++next <= last;
  }));
  return next > last;
}

}  // namespace

Lsn last_acknowledged(const Store& store, const TermHistory& terms, Lsn end, std::uint64_t node) {
  for (auto term = terms.rbegin(); term != terms.rend(); ++term) {
    if (term->term.node != node || !has_only_routine(store, term->first, end)) break;
    end = term->first - 1;
  }
  return end;
}

}  // namespace tandemq
