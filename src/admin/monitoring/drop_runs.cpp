#include "admin/monitoring/drop_runs.hpp"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

namespace tandemq {

std::vector<timeline::Entry> sum_drop_runs(std::vector<timeline::Entry> drops) {
  constexpr std::size_t kRunRowsMax = 20;
  constexpr Milliseconds kRunPauseMax = 1min;
  struct DropRun {
    timeline::Entry sum;
    std::vector<std::size_t> rows;
  };
  std::vector<DropRun> runs;
  std::map<std::pair<std::string, std::string>, std::size_t> newest;  // Indices into `runs`.
  for (std::size_t i = 0; i < drops.size(); ++i) {
    const timeline::Entry& one = drops[i];
    std::size_t& place =
        newest.try_emplace(std::pair(one.subject, one.code), runs.size()).first->second;
    if (place == runs.size() || one.at - timeline::end_of(runs[place].sum) > kRunPauseMax) {
      place = runs.size();
      runs.push_back({one, {i}});
      continue;
    }
    timeline::Entry& sum = runs[place].sum;
    sum.count += one.count;
    sum.last = std::max(timeline::end_of(sum), timeline::end_of(one));
    if (sum.topic != one.topic) sum.topic = std::string("#");
    if (sum.text != one.text) sum.text.clear();
    runs[place].rows.push_back(i);
  }
  for (const DropRun& one : runs) {
    if (one.rows.size() <= kRunRowsMax) continue;
    for (const std::size_t i : one.rows) drops[i].count = 0;
    drops[one.rows.front()] = one.sum;
  }
  std::erase_if(drops, [](const timeline::Entry& one) { return one.count == 0; });
  return drops;
}

}  // namespace tandemq
