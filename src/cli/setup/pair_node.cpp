#include "cli/setup/pair_node.hpp"

#include "base/os/path_owner.hpp"
#include "cli/service.hpp"
#include "cli/settings_source.hpp"
#include "cli/setup/pair_plan.hpp"
#include "cli/setup/pair_wire.hpp"
#include "cli/wanted_state.hpp"
#include "config/command_words.hpp"
#include "config/finding.hpp"
#include "config/text_files.hpp"
#include "failover/membership.hpp"

#include <algorithm>
#include <array>
#include <filesystem>
#include <system_error>
#include <thread>

namespace tandemq {
namespace {

namespace fs = std::filesystem;
using Clock = std::chrono::steady_clock;

constexpr Milliseconds kSyncPollInterval = 100ms;
constexpr Seconds kFirstResponseTimeout = 30s;
constexpr Seconds kPortProbeTimeout = 12s;
constexpr Seconds kCommandRetryTime = 2s;  // The broker repeats a failed vip.command three times.
// The files that belong to one node and cluster. A node without replication.secret_file, such as
// a follower, keeps its own keys in the last two.
constexpr std::array kData = {"store",           "timeline", "node.state", "config.bases",
                              "config.rollback", "console",  "decoy.key"};
constexpr const char* kDataAside = "/before-pair/";

// Returns whether the nodes are in sync and, if this node is the primary, it has the virtual IP.
bool is_ready(const Json& status) {
  return meets(status, {text_of(status, "role") == "primary" ? "serving" : "", true});
}

}  // namespace

PairNode::~PairNode() {
  files_.undo();
  if (!restarted_ && data_dir_.empty()) return;
  static_cast<void>(systemctl({"stop", kBrokerUnit}));
  put_data_back();
  // A single broker that has failed to become a member gets its data back.
  static_cast<void>(valid_config(load_config(kConfigFile, {})).and_then(record_membership));
  static_cast<void>(systemctl({"start", kBrokerUnit}));
  static_cast<void>(systemctl({"restart", kVipUnit}));
}

Result<void> PairNode::restart(bool empty) {
  const LoadedConfig read = read_settings(kConfigFile);
  if (any_error(read.findings))
    return failure("The new configuration is invalid:\n" + report_of(read.findings));
  if (read.config.admin_http_token_file != kPairToken)
    return failure("{} is not read: add the line 'include conf.d/*.conf' to {}.", kPairConf,
                   kConfigFile);
  failover_ = read.config.failover;
  if (auto words = parse_command("vip.command", failover_.vip_command); !words)
    return tl::unexpected(words.error());
  if (empty) {
    data_dir_ = read.config.data_dir;
    if (auto stopped = systemctl({"stop", kBrokerUnit}); !stopped) return stopped;
    if (auto done = set_data_aside(); !done) return done;
  }
  restarted_ = true;
  if (!has_remote_node(read.config)) {
    if (auto stopped = systemctl({"stop", kBrokerUnit}); !stopped) return stopped;
    if (auto left = record_membership(read.config); !left) return left;
  }
  // keepalived goes first, because a primary without it hands over to its standby.
  if (auto done = systemctl({"restart", kVipUnit}); !done) return done;
  return systemctl({"restart", kBrokerUnit});
}

Result<void> PairNode::set_data_aside() {
  const ActingAs acting(owner_of(data_dir_));
  const std::string aside = data_dir_ + kDataAside;
  std::error_code error;
  fs::create_directory(aside, error);
  for (const char* const name : kData)
    if (!error && fs::exists(fs::path(data_dir_) / name))
      fs::rename(fs::path(data_dir_) / name, aside + name, error);
  if (error) return failure("The data of {} cannot be moved: {}", data_dir_, error.message());
  return {};
}

void PairNode::put_data_back() {
  if (data_dir_.empty()) return;
  const ActingAs acting(owner_of(data_dir_));
  std::error_code ignored;  // One failure must not stop the other files from being restored.
  for (const char* const name : kData) {
    if (restarted_) fs::remove_all(fs::path(data_dir_) / name, ignored);  // The pair's data.
    fs::rename(data_dir_ + kDataAside + name, fs::path(data_dir_) / name, ignored);
  }
  fs::remove(data_dir_ + kDataAside, ignored);
}

// Both commands are refused until the witness has responded.
Result<void> PairNode::lead_with_witness(bool replaces_record) {
  Result<void> asked;
  poll_until(kFirstResponseTimeout, [&] {
    const auto response =
        replaces_record ? client_.ask("promote", {{"force", true}}) : client_.ask("witness init");
    const auto leads = [&] {
      return meets(client_.ask("status").value_or(Json::object()), {"primary", false});
    };
    asked = response || leads() ? Result<void>() : failure(response.error().text);
    return asked || is_interrupted();
  });
  return asked;
}

Result<void> PairNode::await_witness_and_command() {
  if (!failover_.vip_role_file.empty()) return {};
  Clock::time_point end = Clock::now() + kFirstResponseTimeout;
  while (!is_interrupted()) {
    const auto status = client_.ask("status");
    const Json vip = part_of(status.value_or(Json::object()), "vip");
    const Json witness = part_of(status.value_or(Json::object()), "witness");
    const bool has_checked = failover_.vip_check_interval == 0s ||
                             (vip.contains("location") && !vip.contains("problem"));
    if (status && has_checked && (witness.empty() || witness.contains("age_ms"))) return {};
    if (vip.contains("problem")) end = std::min(end, Clock::now() + kCommandRetryTime);
    if (Clock::now() >= end) {
      if (!status) return failure(status.error().text);
      if (!has_checked)
        return failure("{}.", vip.value("problem", "vip.command has given no result"));
      return failure("The witness does not respond: {}", text_of(witness, "problem"));
    }
    std::this_thread::sleep_for(kSyncPollInterval);
  }
  return failure("Interrupted.");
}

Result<void> PairNode::await_pair(Milliseconds timeout,
                                  const std::function<Result<void>()>& check) {
  const Clock::time_point end = Clock::now() + timeout;
  while (!is_interrupted()) {
    const auto status = client_.ask("status");
    if (status && is_ready(*status)) return {};
    if (auto good = check(); !good) return good;
    if (Clock::now() >= end) {
      if (!status) return failure(status.error().text);
      if (meets(*status, {"", true}))
        return failure("keepalived does not take the virtual address: 'journalctl -u {}' says why.",
                       kVipUnit);
      const std::string problem = text_of(part_of(*status, "peer"), "problem");
      return failure("The nodes are not in sync{}.", problem.empty() ? "" : ": " + problem);
    }
    std::this_thread::sleep_for(kSyncPollInterval);
  }
  return failure("Interrupted.");
}

bool PairNode::port_probes_fail() const {
  Result<Json> status;
  poll_until(kPortProbeTimeout, [&] {
    status = client_.ask("status");
    return is_interrupted() ||
           (status && text_of(part_of(*status, "failover"), "client_ports") != "unknown");
  });
  return status && has_blocked_port(*status);
}

Result<void> PairNode::turn_off_port_probes() {
  const TRY(settings, read_text_file(kPairConf));
  if (auto done = put({{kPairConf, *settings + "failover.probe_ports = false\n"}}); !done)
    return done;
  files_.keep();
  return systemctl({"reload", kBrokerUnit});
}

void PairNode::keep() {
  files_.keep();
  std::error_code ignored;
  if (!data_dir_.empty()) {
    const ActingAs acting(owner_of(data_dir_));
    fs::remove_all(data_dir_ + kDataAside, ignored);
  }
  restarted_ = false;
  data_dir_.clear();
}

}  // namespace tandemq
