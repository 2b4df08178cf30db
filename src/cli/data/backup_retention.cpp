#include "cli/data/backup_retention.hpp"

#include "base/fmt.hpp"
#include "base/format.hpp"
#include "base/text.hpp"

#include <algorithm>
#include <functional>
#include <optional>
#include <set>

namespace tandemq {
namespace {

constexpr std::size_t kStampSize = 18;  // 2026-11-21T020000Z

std::string backup_prefix(const std::string& node) {
  return fmt::format("tandemq-{}-", node);
}

std::optional<Instant> time_of_backup(const std::string& name, const std::string& node) {
  const std::size_t begin = backup_prefix(node).size();
  if (name.size() < begin + kStampSize) return std::nullopt;
  const auto at = parse_time(name.substr(begin, kStampSize).insert(15, ":").insert(13, ":"));
  return at && backup_name(node, *at) == name ? std::optional(*at) : std::nullopt;
}

// Adds the period if it is new and fewer than `count` are there. Returns whether it was added.
template <class Period>
bool add_period(std::set<Period>& periods, const Period& period, std::size_t count) {
  return periods.size() < count && periods.insert(period).second;
}

}  // namespace

Result<Retention> parse_retention(std::string_view text) {
  Retention retention;
  for (std::string_view unit : split(text, ',')) {
    const std::size_t count = take_number<std::size_t>(unit).value_or(0);
    std::size_t* const field = unit == "d"   ? &retention.days
                               : unit == "w" ? &retention.weeks
                               : unit == "m" ? &retention.months
                                             : nullptr;
    if (count == 0 || field == nullptr || *field != 0)
      return failure(
          "--keep={}: expected numbers of days, weeks or months from 1 up, such as 7d,4w,12m.",
          text);
    *field = count;
  }
  return retention;
}

std::string backup_name(const std::string& node, Instant at) {
  std::string stamp = format_rfc3339(at);
  stamp.erase(stamp.find('.'));
  std::erase(stamp, ':');
  return fmt::format("{}{}Z.tar", backup_prefix(node), stamp);
}

std::vector<std::string> expired_backups(std::vector<std::string> names, const std::string& node,
                                         const std::string& newest, const Retention& retention) {
  constexpr std::int64_t kFirstWeekday = 3;  // 1970 began on a Thursday.
  std::sort(names.begin(), names.end(), std::greater<>());
  std::set<std::int64_t> days;
  std::set<std::int64_t> weeks;
  std::set<std::string> months;
  std::vector<std::string> expired;
  for (const std::string& name : names) {
    const std::size_t unfinished = name.rfind(".part-");
    const auto at = time_of_backup(name.substr(0, unfinished), node);
    if (!at) continue;
    bool is_kept = name == newest;
    if (unfinished == std::string::npos) {
      const std::int64_t day = Milliseconds(at->ms) / Days(1);
      is_kept |= days.contains(day) || add_period(days, day, retention.days);
      is_kept |= add_period(weeks, (day + kFirstWeekday) / 7, retention.weeks);
      is_kept |= add_period(months, format_rfc3339(*at).substr(0, 7), retention.months);
    }
    if (!is_kept) expired.push_back(name);
  }
  return expired;
}

}  // namespace tandemq
