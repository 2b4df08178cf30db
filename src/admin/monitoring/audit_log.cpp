#include "admin/monitoring/audit_log.hpp"

#include "base/fmt.hpp"

#include <cerrno>
#include <cstring>
#include <utility>

#include <fcntl.h>
#include <sys/uio.h>
#include <systemd/sd-journal.h>
#include <unistd.h>

namespace tandemq {
namespace {

constexpr mode_t kAuditMode = 0640;
constexpr const char* kJournalSocket = "/run/systemd/journal/socket";

}  // namespace

AuditLog::AuditLog(const AuditConfig& config, std::string node_id, Callbacks callbacks)
    : config_(config),
      node_id_(std::move(node_id)),
      callbacks_(std::move(callbacks)),
      mailbox_(kWaitingMax, [this] { worker_.post([this] { drain(); }); }) {}

AuditLog::~AuditLog() {
  if (!worker_.is_started()) return;
  // The last line bypasses the limit, so that it can report the losses.
  mailbox_.put({Mark{"audit_stopped", callbacks_.now()}, rejected_.exchange(0)});
  ++waiting_;
  worker_.finish();
}

Result<void> AuditLog::open() {
  if (!active()) return {};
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
  worker_.start("audit");
  put_entry(Mark{"audit_started", callbacks_.now()});
  return {};
}

bool AuditLog::open_file() {
  file_ =
      Descriptor::open(config_.destination, O_WRONLY | O_APPEND | O_CREAT | O_NOCTTY, kAuditMode);
  return static_cast<bool>(file_);
}

void AuditLog::put_entry(Entry&& entry) {
  if (!active()) return;
  if (waiting_.fetch_add(1) >= kWaitingMax) {
    --waiting_;
    ++rejected_;
    ++lost_;
    return;
  }
  mailbox_.put({std::move(entry), rejected_.exchange(0)});
}

void AuditLog::reopen() {
  if (!active() || !config_.destination.starts_with('/')) return;
  worker_.post([this] {
    drain();
    file_.reset();
    torn_ = false;
    if (!open_file()) lose(0, fmt::format("it cannot be opened: {}", std::strerror(errno)));
  });
}

AuditLog::Counts AuditLog::counts() const {
  return {lines_, lost_};
}

void AuditLog::drain() {
  mailbox_.drain(drained_);
  if (drained_.empty()) return;
  for (Waiting& waiting : drained_) add_line(waiting);
  const auto count = static_cast<std::uint32_t>(drained_.size());
  drained_.clear();
  write_batch();
  waiting_ -= count;
}

void AuditLog::add_line(Waiting& waiting) {
  Json fields;
  if (const auto* event = std::get_if<AuditEvent>(&waiting.entry))
    fields = audit_fields(*event, node_id_);
  if (const auto* call = std::get_if<AdminCall>(&waiting.entry))
    fields = audit_fields(*call, node_id_);
  if (const auto* mark = std::get_if<Mark>(&waiting.entry))
    fields = audit_fields(mark->event, mark->at, node_id_);
  const std::uint64_t lost = waiting.lost_before + std::exchange(unwritten_, 0);
  if (lost > 0) fields["lost"] = lost;
  if (config_.destination == "journal") return write_journal(fields);
  if (std::exchange(torn_, false)) batch_ += "\n";
  batch_ += config_.format == "json" ? audit_json(fields) : audit_text(fields);
  batch_ += "\n";
  batch_lines_.push_back({batch_.size(), lost});
}

void AuditLog::write_batch() {
  if (batch_lines_.empty()) return;
  std::size_t written = 0;
  if (!file_ && config_.destination != "stderr") open_file();
  const int target = config_.destination == "stderr" ? STDERR_FILENO : file_.number();
  while (written < batch_.size()) {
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
  if (lost == 0) return void(failing_ = false);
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
    failing_ = false;
    return;
  }
  unwritten_ += fields.value("lost", std::uint64_t{0});
  lose(1, "the journal rejects it: " + std::string(std::strerror(-error)));
}

// Counts lost lines, and warns once per outage.
void AuditLog::lose(std::uint64_t count, const std::string& reason) {
  unwritten_ += count;
  lost_ += count;
  if (std::exchange(failing_, true)) return;
  callbacks_.warn(fmt::format("audit.destination = {}: {}; lines are lost, and counted",
                              config_.destination, reason));
}

}  // namespace tandemq
