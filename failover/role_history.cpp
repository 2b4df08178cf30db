#include "failover/role_history.hpp"

#include "base/fmt.hpp"
#include "config/text_files.hpp"
#include "failover/rules.hpp"
#include "os/files.hpp"

#include <algorithm>
#include <filesystem>
#include <system_error>
#include <utility>

#include <fcntl.h>

namespace tandemq::failover {
namespace {

constexpr mode_t kFileMode = 0640;
constexpr std::size_t kLinesMax = 2 * RoleHistory::kKept;  // A longer file is rewritten.

}  // namespace

// The first event of a process or of a role is not a change, and neither is a note.
void RoleCounts::add(const RoleEvent& event) {
  if (event.from.empty() || event.from == event.to) return;
  ++changes;
  if (event.event == name_of(Event::serving)) ++leads;
}

RoleHistory::RoleHistory(const std::string& directory, std::function<void(const std::string&)> warn,
                         Run run)
    : path_(directory + "/role.events"), warn_(std::move(warn)), run_(std::move(run)) {
  read();
}

void RoleHistory::read() {
  std::error_code error;
  sound_ = false;  // A missing file must be written whole, with its header line.
  if (!std::filesystem::exists(path_, error)) return;
  const auto text = read_text_file(path_);
  if (!text) return warn_(text.error().text + ": earlier role changes are lost");
  RoleEventsRead found = read_role_events(*text);
  sound_ = found.damaged == 0 && !text->empty();
  lines_ = found.events.size();
  events_.assign(found.events.begin(), found.events.end());
  while (events_.size() > kKept) events_.pop_front();
  if (found.damaged > 0)
    warn_(fmt::format("{} was damaged: {} of its lines cannot be used, the others are kept", path_,
                      found.damaged));
}

void RoleHistory::add(RoleEvent event) {
  const std::string line = line_of(event);
  events_.push_back(std::move(event));
  if (events_.size() > kKept) events_.pop_front();
  write(line);
}

void RoleHistory::served(Instant at) {
  const Instant since = std::exchange(silent_since_, Instant{});
  if (since.ms == 0) return;
  const auto takeover = std::find_if(events_.rbegin(), events_.rend(), [](const RoleEvent& event) {
    return event.event == name_of(Event::serving);
  });
  if (takeover == events_.rend() || takeover->unserved_for) return;
  takeover->unserved_for = std::max(at - since, 0ms);
  write(line_of(*takeover));
}

void RoleHistory::write(const std::string& line) {
  if (sound_.exchange(true) && lines_ < kLinesMax) {
    ++lines_;
    return run_([this, line] { append(line); });
  }
  std::string text(kRoleEventsHead);
  for (const RoleEvent& event : events_) text += line_of(event);
  lines_ = events_.size();
  run_([this, text = std::move(text)] { rewrite(text); });
}

void RoleHistory::append(const std::string& line) {
  const auto file = Descriptor::open(path_, O_WRONLY | O_CREAT | O_APPEND, kFileMode);
  if (!file || !file.write_all(line)) give_up(file_failure(path_, "written").value());
}

void RoleHistory::rewrite(const std::string& text) {
  const auto replaced = replace_file_unsynced(path_, text, kFileMode);
  if (!replaced) return give_up(replaced.error());
  warned_ = false;
}

void RoleHistory::give_up(const Error& error) {
  sound_ = false;  // Lines may be missing in the file, or be incomplete.
  if (std::exchange(warned_, true)) return;
  warn_(error.text + ": 'tandemqctl events' may be incomplete after a restart");
}

}  // namespace tandemq::failover
