#include "daemon/node/outage_service.hpp"

#include "base/checksum.hpp"
#include "base/os/files.hpp"
#include "base/wire.hpp"
#include "config/config.hpp"
#include "daemon/node/role_entry.hpp"
#include "server/core/clock.hpp"

#include <chrono>
#include <utility>

#include <fcntl.h>
#include <unistd.h>

namespace tandemq {
namespace {

constexpr std::size_t kRosterGrowthMax = 1U << 20U;  // Bytes, beyond twice the size of the list.
constexpr Milliseconds kMarkStepMax = 1s;            // While the service runs, a step is one tick.

std::string checked_block(ByteView content) {
  std::string block;
  Writer writer(block);
  writer.varint_bytes(content);
  writer.u64(checksum(content));
  return block;
}

// Returns "", and ends the reader, if the block is damaged.
ByteView read_checked_block(Reader& reader) {
  const ByteView content = reader.varint_bytes();
  if (reader.u64() != checksum(content)) reader.fail();
  return reader.ok() ? content : ByteView();
}

std::string mark_block(const ServiceMark& mark) {
  std::string content;
  Writer writer(content);
  writer.u64(static_cast<std::uint64_t>(mark.at.ms));
  writer.u8(static_cast<std::uint8_t>(mark.cause));
  writer.u8(mark.is_own ? 1 : 0);
  return checked_block(content);
}

ServiceMark read_service_mark(const std::string& directory) {
  const std::string bytes = read_file(directory + "/probe").value_or("");
  Reader file(bytes);
  Reader reader(read_checked_block(file));
  const ServiceMark mark{Instant{static_cast<std::int64_t>(reader.u64())},
                         static_cast<OutageCause>(reader.u8()), reader.u8() != 0};
  return reader.ok() && mark.cause < OutageCause::count ? mark : ServiceMark();
}

Result<void> write_roster(const std::string& path, const std::string& block, bool replaces) {
  if (replaces) return replace_file_unsynced(path, block, 0600);
  const auto file = Descriptor::open(path, O_WRONLY | O_APPEND | O_NOFOLLOW);
  if (!file || !file.write_all(block)) return file_failure(path, "written");
  return {};
}

}  // namespace

OutageService::OutageService(const Config& config, OutageCause exit, timeline::Service& entries,
                             Logger& log)
    : directory_(config.data_dir),
      node_(config.node_id),
      timeline_(entries),
      log_(log),
      watch_(read_service_mark(directory_), exit),
      history_([this] {
        if (auto entry = role_entry_of(history_.events())) add(std::move(*entry));
      }) {
  import_role_events();
  // Without a mark, an earlier version may have run since the roster was written.
  if (watch_.mark().at.ms == 0) return;
  const std::string bytes = read_file(directory_ + "/roster").value_or("");
  for (Reader reader(bytes); reader.size() > 0;) watch_.roster().apply(read_checked_block(reader));
}

void OutageService::import_role_events() {
  const std::string path = directory_ + "/role.events";
  const auto text = read_file(path);
  if (!text || ::unlink(path.c_str()) != 0) return;
  for (failover::RoleEvent& event : failover::read_role_events(*text))
    history_.add(std::move(event));
}

void OutageService::add(timeline::Entry entry) {
  entry.at.ms = wall_ms(entry.at.ms);
  if (entry.subject.empty()) entry.subject = node_;
  timeline_.add(std::move(entry));
}

void OutageService::flush() {
  for (timeline::Entry& entry : watch_.take_entries()) add(std::move(entry));
}

void OutageService::note_carrier(Instant gone_at, Instant now) {
  if (std::exchange(has_carrier_, gone_at.is_never()) == gone_at.is_never()) return;
  add({.at = has_carrier_ ? now : gone_at,
       .kind = timeline::Kind::role,
       .code = has_carrier_ ? "network_back" : "network_lost",
       .text = has_carrier_
                   ? "Its network link is up again."
                   : "Its network link went down: a cable was pulled, or a switch is off."});
}

std::string OutageService::save(DiskGuard& disk) {
  if (has_failed_ || appended_bytes_ > listed_bytes_ + kRosterGrowthMax)
    watch_.roster().restart(Roster::Copy::file);
  if (watch_.roster().has_changes(Roster::Copy::file)) disk.run(take_roster_write());
  // After a power cut, the mark of an earlier service would give the wrong node and length.
  const ServiceMark& mark = watch_.mark();
  const ServiceMark before = std::exchange(saved_mark_, mark);
  if (mark.is_own != before.is_own || std::chrono::abs(mark.at - before.at) > kMarkStepMax)
    disk.sync_soon();
  return mark_block(mark);
}

DiskGuard::Job OutageService::take_roster_write() {
  Roster& roster = watch_.roster();
  const bool replaces = roster.restarts(Roster::Copy::file);
  if (replaces) listed_bytes_ = appended_bytes_ = 0;
  std::string block = checked_block(roster.take_changes(Roster::Copy::file));
  (replaces || roster.has_changes(Roster::Copy::file) ? listed_bytes_ : appended_bytes_) +=
      block.size();
  return [this, replaces, bytes = std::move(block)] {
    const auto written = write_roster(directory_ + "/roster", bytes, replaces);
    if (written && replaces) has_failed_ = false;  // An append does not repair a gap.
    if (!written && !has_failed_.exchange(true))
      log_.warn("{}: after a restart, the list of missing clients may be wrong",
                written.error().text);
  };
}

std::string OutageService::problem() const {
  if (!has_failed_) return {};
  return "'" + directory_ +
         "/roster' cannot be written, so missing clients may go unnoticed after a restart.";
}

void OutageService::close(Instant now) {
  add({.at = now, .kind = timeline::Kind::role, .code = "stopped", .text = "Was shut down."});
  while (watch_.roster().has_changes(Roster::Copy::file)) take_roster_write()();
  const auto written =
      replace_file_unsynced(directory_ + "/probe", mark_block(watch_.mark()), 0600);
  if (!written) log_.warn("{}", written.error().text);
}

}  // namespace tandemq
