#include "server/pair/keepalived_watch.hpp"

#include "base/fmt.hpp"
#include "base/ip_address.hpp"
#include "base/os/files.hpp"
#include "base/os/socket_address.hpp"
#include "config/vip_addresses.hpp"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <utility>

#include <fcntl.h>
#include <sys/inotify.h>
#include <unistd.h>

namespace tandemq {
namespace {

using VrrpInstance = doctor::KeepalivedFile::Instance;

constexpr Milliseconds kKeepalivedPoll = 100ms;
constexpr Milliseconds kKeepalivedPollSlack = 10ms;  // The previous poll may have been late.
constexpr std::uint32_t kPollsPerProbe = 5;
// Counted in polls, so that a pause of the whole machine does not count.
constexpr std::uint32_t kUnreadPollsMax = 10;
constexpr std::uint32_t kStrayPollsMax = 10;
constexpr std::uint64_t kStuckStandbyPolls = 20;
// With its default timers, keepalived needs 3.6 s to add an address.
constexpr std::uint64_t kStuckPrimaryPolls = 40;
constexpr std::uint64_t kRestartPauseMin = 100;
constexpr std::uint64_t kRestartPauseMax = 1'600;

// Returns the canonical form of an address, without its prefix length and zone.
std::string canonical_address(const std::string& text) {
  const auto address = parse_ip_address(text.substr(0, text.find_first_of("/%")));
  return address ? format_ip_address(*address) : text;
}

bool lists_address(const std::vector<std::string>& addresses, const std::string& wanted) {
  return std::any_of(addresses.begin(), addresses.end(), [&](const std::string& one) {
    return canonical_address(one) == canonical_address(wanted);
  });
}

// Returns the first address of `vip` that the instance lacks; empty if it has all.
std::string missing_address(const VrrpInstance& instance, const std::string& vip) {
  for (const std::string& address : vip_addresses(vip))
    if (!lists_address(instance.addresses, address)) return address;
  return {};
}

bool tracks_file(const doctor::KeepalivedFile& file, const VrrpInstance& instance,
                 const std::string& path) {
  for (const auto& track : file.track_files)
    for (const auto& tracked : instance.tracked)
      if (track.file == path && track.name == tracked.name) return true;
  return false;
}

std::optional<std::vector<InterfaceFacts>> read_interfaces() {
  const auto here = interface_addresses();
  if (!here) return std::nullopt;
  std::vector<InterfaceFacts> all;
  for (const InterfaceAddress& one : *here) {
    const std::string name = one.label.substr(0, one.label.find(':'));
    auto found = std::find_if(all.begin(), all.end(),
                              [&](const InterfaceFacts& known) { return known.name == name; });
    if (found == all.end()) found = all.insert(found, {name, one.running, {}});
    if (one.address) found->addresses.push_back(format_ip_address(*one.address));
  }
  return all;
}

}  // namespace

std::optional<VrrpInstance> instance_for(const doctor::KeepalivedFile& file,
                                         const VipConfig& config) {
  std::optional<VrrpInstance> found;
  if (file.includes || file.has_variables) return found;
  for (const VrrpInstance& instance : file.instances)
    if (tracks_file(file, instance, config.role_file) &&
        (!found || missing_address(instance, config.address).empty()))
      found = instance;
  return found;
}

std::string fault_of(const VrrpInstance& instance, const std::string& vip,
                     const std::vector<InterfaceFacts>& interfaces, bool has_sockets) {
  if (const std::string missing = missing_address(instance, vip); !missing.empty())
    return "its keepalived is not configured for vip.address " + missing;
  if (instance.interface.empty()) return {};
  const std::string uses =
      fmt::format("its keepalived uses the interface {}, which ", instance.interface);
  const auto used = std::find_if(interfaces.begin(), interfaces.end(),
                                 [&](const auto& one) { return one.name == instance.interface; });
  if (used == interfaces.end()) return uses + "does not exist";
  if (!used->running) return uses + "is down";
  if (instance.source.empty()) return used->addresses.empty() ? uses + "has no address" : "";
  if (lists_address(used->addresses, instance.source)) return {};
  for (const InterfaceFacts& other : interfaces)
    if (lists_address(other.addresses, instance.source))
      return fmt::format("{}is the wrong one: unicast_src_ip is on {}", uses, other.name);
  // Once it has its sockets, keepalived works even if unicast_src_ip is on no interface.
  return has_sockets ? "" : uses + "lacks the address " + instance.source;
}

bool KeepalivedRestarts::poll(bool is_stuck, bool leads) {
  (is_stuck ? stuck_at_ : sound_at_) = ++polls_;
  if (polls_ - stuck_at_ >= kRestartPauseMin) pause_ = 0;
  if (polls_ - sound_at_ < (leads ? kStuckPrimaryPolls : kStuckStandbyPolls) ||
      polls_ - restarted_at_ < pause_)
    return false;
  restarted_at_ = polls_;
  pause_ = std::clamp(2 * pause_, kRestartPauseMin, kRestartPauseMax);
  return true;
}

KeepalivedWatch::KeepalivedWatch(VipConfig config, std::function<Result<void>()> write_role,
                                 std::function<void(const std::string&)> warn)
    : config_(std::move(config)), write_role_file_(std::move(write_role)), warn_(std::move(warn)) {}

Result<void> KeepalivedWatch::start() {
  inotify_.reset(::inotify_init1(IN_NONBLOCK | IN_CLOEXEC));
  if (inotify_) return {};
  return failure(
      "a keepalived that hangs will not be noticed, because inotify fails ({}): raise "
      "fs.inotify.max_user_instances",
      std::strerror(errno));
}

bool KeepalivedWatch::poll(bool leads, bool is_misplaced, Instant now) {
  if (now - polled_at_ < kKeepalivedPoll - kKeepalivedPollSlack) return false;
  polled_at_ = now;
  const std::string id_before = router_id();
  if (std::string sockets = vrrp_sockets(); sockets != sockets_) {
    sockets_ = std::move(sockets);
    unread_polls_ = 0;
    reads_ = false;
    read_config();
  }
  check(leads, is_misplaced);
  fault_since_ = fault_.empty() ? Instant::never() : std::min(fault_since_, now);
  return router_id() != id_before;
}

void KeepalivedWatch::check(bool leads, bool is_misplaced) {
  if (was_read()) {
    reads_ = true;
    unread_polls_ = 0;
  }
  if (unread_polls_ > 0) unread_polls_ = std::min(unread_polls_ + 1, kUnreadPollsMax);
  if (polls_++ % kPollsPerProbe == 0) probe();
  stray_polls_ = is_misplaced && !leads ? stray_polls_ + 1 : 0;
  // A keepalived with an unknown configuration may learn the role in another way.
  const bool hangs = unread_polls_ >= kUnreadPollsMax && (instance_ || !leads);
  const bool has_symptom = hangs || is_misplaced || sockets_->empty();
  fault_ = has_symptom || !leads ? find_setup_fault() : "";
  const bool is_stuck = has_symptom && fault_.empty();
  if (is_stuck) fault_ = describe_symptom(hangs);
  // A keepalived that is killed leaves the address behind, so VirtualIp sees nothing wrong.
  if (is_stuck && fault_.empty() && leads && !is_misplaced) fault_ = "its keepalived does not run";
  if (restarts_.poll(is_stuck, leads)) request_restart();
}

void KeepalivedWatch::request_restart() const {
  const auto asked = replace_file_unsynced(
      parent_directory(config_.role_file) + "/restart-keepalived", "", S_IRUSR | S_IWUSR);
  warn_(asked ? "this node asks for a restart of keepalived: " +
                    (fault_.empty() ? "it does not manage vip.address" : fault_)
              : asked.error().text);
}

// A file that cannot be read leaves the configuration unknown; `tandemqctl doctor` reads it as
// root.
void KeepalivedWatch::read_config() {
  for (const char* path : {doctor::kOwnKeepalivedFile, doctor::kSystemKeepalivedFile}) {
    instance_ = instance_for(doctor::read_keepalived_file(read_file(path).value_or("")), config_);
    if (instance_) return;
  }
}

// The new file has no watch until it exists, so keepalived is made to read it a second time:
// closing a file that was opened for writing has that effect.
void KeepalivedWatch::probe() {
  const Result<void> written = write_role_file_();
  write_error_ = written ? "" : written.error().text;
  const char* path = config_.role_file.c_str();
  if (!written || ::inotify_add_watch(inotify_.number(), path, IN_CLOSE_NOWRITE | IN_ONESHOT) < 0)
    return;
  if (!Descriptor::open(path, O_WRONLY | O_NOFOLLOW | O_NONBLOCK)) return;
  unread_polls_ = std::max(unread_polls_, 1U);
}

// Events of a watch on a file carry no name, so all have the same size.
bool KeepalivedWatch::was_read() const {
  bool is_read = false;
  inotify_event event{};
  while (::read(inotify_.number(), &event, sizeof(event)) > 0)
    is_read = is_read || (event.mask & IN_CLOSE_NOWRITE) != 0;
  return is_read;
}

// Returns a fault that a restart of keepalived would not cure.
std::string KeepalivedWatch::find_setup_fault() const {
  if (!write_error_.empty()) return write_error_;
  const auto interfaces = instance_ ? read_interfaces() : std::nullopt;
  return interfaces ? fault_of(*instance_, config_.address, *interfaces, !sockets_->empty()) : "";
}

// VirtualIp reports a keepalived that does not run, and a primary that lacks the address.
std::string KeepalivedWatch::describe_symptom(bool hangs) const {
  if (sockets_->empty())
    return reads_ && unread_polls_ < kUnreadPollsMax
               ? "its keepalived runs, but is stuck in the state FAULT without a VRRP socket"
               : "";
  if (hangs)
    return "its keepalived does not read vip.role_file: it hangs, or it watches another file";
  return stray_polls_ < kStrayPollsMax ? "" : "its keepalived does not remove vip.address";
}

}  // namespace tandemq
