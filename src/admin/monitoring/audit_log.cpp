#include "admin/monitoring/audit_log.hpp"

#include "base/fmt.hpp"
#include "base/os/thread_name.hpp"

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <utility>

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <systemd/sd-journal.h>
#include <unistd.h>

namespace tandemq {
namespace {

constexpr mode_t kAuditMode = 0640;
constexpr const char* kJournalSocket = "/run/systemd/journal/socket";
constexpr Seconds kAuditStalledAfter = 10s;
constexpr Seconds kAuditOverflowShown = 60s;

// Writes to a deleted file succeed, but nobody can read them.
bool is_open_and_linked(const Descriptor& file) {
  struct stat status = {};
  return file && ::fstat(file.number(), &status) == 0 && status.st_nlink > 0;
}

}  // namespace

AuditLog::AuditLog(const AuditConfig& config, std::string node_id, Callbacks callbacks)
    : config_(config),
      node_id_(std::move(node_id)),
      callbacks_(std::move(callbacks)),
      mailbox_(kWaitingMax, [this] { wake(); }),
      worker_(std::in_place, 1, [] { name_thread("audit"); }) {}

AuditLog::~AuditLog() {
  if (!is_open_) return;
  // The last line bypasses the limit, so that it can report the losses.
  if (active()) {
    mailbox_.put({Mark{"audit_stopped", callbacks_.now()}, rejected_.exchange(0)});
    ++waiting_;
  }
  worker_.reset();  // Drops the queued jobs.
  drain();
}

Result<void> AuditLog::open() {
  if (config_.destination.starts_with('/') && !open_file())
    return failure(
        "audit.destination = {} cannot be opened: {}; its directory must exist, and this user must "
        "be able to write the file",
        config_.destination, std::strerror(errno));
  // libsystemd reports success if there is no journal.
  if (config_.destination == "journal" && ::access(kJournalSocket, F_OK) != 0)
    return failure(
        "audit.destination = journal: there is no journal ({} is missing); use stderr or a file",
        kJournalSocket);
  put_entry(Mark{"audit_started", callbacks_.now()}, false);
  is_open_ = true;
  wake();
  return {};
}

bool AuditLog::open_file() {
  file_ =
      Descriptor::open(config_.destination, O_WRONLY | O_APPEND | O_CREAT | O_NOCTTY, kAuditMode);
  return static_cast<bool>(file_);
}

void AuditLog::put(AdminCall&& call) {
  const bool is_mandatory = is_always_audited(call);
  put_entry(std::move(call), is_mandatory);
}

void AuditLog::put_changes(std::string_view author, std::uint64_t version,
                           const std::vector<std::string>& lines) {
  for (AuditedChange& change : audited_changes(callbacks_.now(), author, version, lines))
    put_entry(std::move(change), true);
}

void AuditLog::put_entry(Entry&& entry, bool is_mandatory) {
  if (!is_mandatory && !active()) return;
  if (waiting_.fetch_add(1) >= kWaitingMax - (is_mandatory ? 0 : kReservedLines)) {
    rejected_at_ = callbacks_.now();
    --waiting_;
    ++rejected_;
    ++lost_;
    return;
  }
  mailbox_.put({std::move(entry), rejected_.exchange(0), is_mandatory});
  if (has_no_thread_) wake();
}

void AuditLog::reopen() {
  if (!config_.destination.starts_with('/')) return;
  wants_reopen_ = true;
  wake();
}

// If no thread can be started, the lines stay queued, and the next one tries again.
void AuditLog::wake() {
  if (!is_open_) return;
  has_no_thread_ = !worker_->run([this] {
    const bool reopens = wants_reopen_.exchange(false);
    drain();
    if (!reopens) return;
    file_.reset();
    torn_ = false;
    if (!open_file()) lose(0, fmt::format("it cannot be opened: {}", std::strerror(errno)));
  });
}

AuditLog::Counts AuditLog::counts() const {
  return {lines_, lost_};
}

std::string AuditLog::problem() const {
  if (has_no_thread_) return "no thread can be started to write it";
  const Instant now = callbacks_.now();
  if (const Instant since = writing_since_; !since.is_never() && now - since >= kAuditStalledAfter)
    return "its destination does not respond";
  if (const Instant at = rejected_at_; !at.is_never() && now - at < kAuditOverflowShown)
    return "its destination is too slow";
  const std::lock_guard lock(mutex_);
  return failure_;
}

void AuditLog::drain() {
  mailbox_.drain(drained_);
  if (drained_.empty()) return;
  writing_since_ = callbacks_.now();
  const std::uint64_t expected = lines_ + drained_.size();
  for (const Waiting& waiting : drained_) add_line(waiting);
  write_batch();
  if (lines_ < expected && active())
    for (const Waiting& waiting : drained_)
      if (waiting.is_mandatory)
        std::fputs((audit_log_line(fields_of(waiting.entry)) + "\n").c_str(), stderr);
  writing_since_ = Instant::never();
  waiting_ -= static_cast<std::uint32_t>(drained_.size());
  drained_.clear();
}

Json AuditLog::fields_of(const Entry& entry) const {
  if (const auto* event = std::get_if<AuditEvent>(&entry)) return audit_fields(*event, node_id_);
  if (const auto* call = std::get_if<AdminCall>(&entry)) return audit_fields(*call, node_id_);
  if (const auto* mark = std::get_if<Mark>(&entry))
    return audit_fields(mark->event, mark->at, node_id_);
  return audit_fields(std::get<AuditedChange>(entry), node_id_);
}

void AuditLog::add_line(const Waiting& waiting) {
  Json fields = fields_of(waiting.entry);
  const std::uint64_t lost = waiting.lost_before + std::exchange(unwritten_, 0);
  if (lost > 0) fields["lost"] = lost;
  if (config_.destination == "journal") return write_journal(fields);
  if (std::exchange(torn_, false)) batch_ += "\n";
  if (active()) {
    batch_ += config_.format == "json" ? json_text(fields) : audit_text(fields);
  } else {
    batch_ += audit_log_line(fields);
  }
  batch_ += "\n";
  batch_lines_.push_back({batch_.size(), lost});
}

void AuditLog::write_batch() {
  if (batch_lines_.empty()) return;
  std::size_t written = 0;
  const bool is_file = config_.destination.starts_with('/');
  const bool is_open = !is_file || is_open_and_linked(file_) || open_file();
  const int target = is_file ? file_.number() : STDERR_FILENO;
  while (is_open && written < batch_.size()) {
    const ssize_t count = ::write(target, batch_.data() + written, batch_.size() - written);
    if (count < 0 && errno == EINTR) continue;
    if (count <= 0) break;
    written += static_cast<std::size_t>(count);
  }
  const std::string reason = written < batch_.size() ? std::strerror(errno) : "";
  std::uint64_t lost = 0;        // Lines of this batch.
  std::uint64_t unreported = 0;  // Earlier losses that those lines were to report.
  std::size_t whole = 0;         // The end of the last complete line.
  for (const Line& line : batch_lines_) {
    if (line.end <= written) {
      whole = line.end;
    } else {
      ++lost;
      unreported += line.lost;
    }
  }
  lines_ += batch_lines_.size() - lost;
  batch_lines_.clear();
  batch_.clear();
  if (lost == 0) return void(exchange_failure({}));
  torn_ = written > whole;
  unwritten_ += unreported;
  lose(lost, "it cannot be written: " + reason);
  file_.reset();  // Reopen later.
}

void AuditLog::write_journal(const Json& fields) {
  const std::vector<std::string> lines = audit_journal(fields);
  std::vector<iovec> parts;
  for (const std::string& line : lines)
    parts.push_back({const_cast<char*>(line.data()), line.size()});
  const int error = sd_journal_sendv(parts.data(), static_cast<int>(parts.size()));
  if (error == 0) {
    ++lines_;
    exchange_failure({});
    return;
  }
  unwritten_ += fields.value("lost", std::uint64_t{0});
  lose(1, "the journal rejects it: " + std::string(std::strerror(-error)));
}

std::string AuditLog::exchange_failure(std::string reason) {
  const std::lock_guard lock(mutex_);
  return std::exchange(failure_, std::move(reason));
}

// Counts lost lines, and warns once per outage.
void AuditLog::lose(std::uint64_t count, const std::string& reason) {
  unwritten_ += count;
  lost_ += count;
  if (!exchange_failure(reason).empty()) return;
  callbacks_.warn(fmt::format("audit.destination = {}: {}; lines are lost, and counted",
                              config_.destination, reason));
}

}  // namespace tandemq
