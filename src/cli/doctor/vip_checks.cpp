// The checks of the virtual IP address, and of the keepalived that moves it.
#include "base/fmt.hpp"
#include "base/platform.hpp"
#include "cli/doctor/checks.hpp"
#include "config/vip_addresses.hpp"

#include <algorithm>

namespace tandemq::doctor {
namespace {

constexpr const char* kPrint = "'tandemqctl keepalived-config' prints the right configuration";

void check_directory(const char* key, const std::string& path, const FileFacts& directory,
                     Report& report) {
  if (path.empty() || directory.exists) return;
  report.error(fmt::format(
      "{} = {}: its directory does not exist, so tandemqd does not start and keepalived would take "
      "the address without permission: create it, give it to the user of tandemqd, then {}",
      key, path, advice_for(Advice::restart_keepalived)));
}

// Checks that the primary, and only the primary, has the address.
void check_vip_location(const Facts& facts, Report& report) {
  const std::string vip = "vip.address = " + facts.config->failover.vip_address;
  const bool here = *facts.vip_assigned;
  const bool there = facts.peer_vip_assigned == true;
  if (here && there)
    return report.error(fmt::format(
        "{} is on both nodes: {} on the one that is not the primary, which removes it there", vip,
        advice_for(Advice::restart_keepalived)));
  if (!here && facts.peer_vip_assigned == false)
    return report.error(vip +
                        " is on neither node, so no client reaches the pair: on the primary, check "
                        "that keepalived is running and reads vip.role_file");
  if (facts.is_primary && !here)
    return report.error(fmt::format("{} {}: {} on both nodes", vip,
                                    there ? "is on the other node, which is not the primary"
                                          : "is not here although this node is the primary",
                                    advice_for(Advice::restart_keepalived)));
  if (!facts.is_primary && here)
    return report.error(
        fmt::format("{} is here, and this node is not the primary: {} removes it at once", vip,
                    advice_for(Advice::restart_keepalived)));
  report.ok(vip + (here ? " is here, and this node is the primary"
                        : " is not here, and this node is the standby"));
}

void check_vip_command(const Facts& facts, Report& report) {
  const FailoverConfig& config = facts.config->failover;
  report.set_submitted(facts.vip_problem.empty());
  if (!facts.vip_problem.empty())
    return report.error(facts.vip_problem + ": see the log of this node");
  if (config.vip_check_interval == 0s)
    return report.warning(
        "vip.command is never checked, so a wrong key would show only in a failover: let it accept "
        "'check' as docs/reference/keepalived.md describes, and set vip.check_interval_s = 30");
  if (!has_witness(*facts.config))
    report.warning(
        "vip.command has no witness, so two primaries would take the address from each other: run "
        "'tandemqctl witness add'");
  if (facts.vip_location.empty()) return;
  report.ok(facts.is_primary ? fmt::format("vip.address = {} leads to this node, the primary",
                                           config.vip_address)
                             : "'vip.command check' works on this node, the standby");
}

bool tracks(const KeepalivedFile::Instance& instance, const std::string& name) {
  return std::ranges::any_of(instance.tracked, [&](const auto& one) { return one.name == name; });
}

// Returns whether the instance has every address of vip.address.
bool has_addresses(const KeepalivedFile::Instance& instance, const std::string& vip) {
  const std::vector<std::string> wanted = vip_addresses(vip);
  return std::ranges::all_of(wanted, [&](const std::string& address) {
    return std::ranges::any_of(instance.addresses, [&](const std::string& one) {
      return without_prefix(one) == without_prefix(address);
    });
  });
}

// The keepalived.conf that is being checked, and the report for its errors.
struct KeepalivedCheck {
  const std::string& path;
  const KeepalivedFile& file;
  Report& report;

  void error(const std::string& text) const {
    report.error(fmt::format("{}: {}; {}", path, text, kPrint));
  }

  [[nodiscard]] const KeepalivedFile::TrackFile* find(const std::string& role_file) const {
    const auto found = std::ranges::find_if(file.track_files,
                                            [&](const auto& one) { return one.file == role_file; });
    return found == file.track_files.end() ? nullptr : &*found;
  }
};

void check_role_track(const KeepalivedCheck& conf, const KeepalivedFile::TrackFile& track,
                      const KeepalivedFile::Instance& instance) {
  TrackWeight weight = track.weight;
  for (const KeepalivedFile::Tracked& one : instance.tracked)
    if (one.name == track.name && one.weight) weight = *one.weight;
  if (weight != TrackWeight{0, true})
    conf.error(
        fmt::format("track_file {} needs 'weight 0 reverse': as it is, keepalived takes the "
                    "address on a node that may not hold it",
                    track.name));
  if (track.init_file)
    conf.error(fmt::format(
        "track_file {} must not have init_file: keepalived would overwrite the file of tandemqd",
        track.name));
}

void check_instance(const FailoverConfig& config, const KeepalivedCheck& conf,
                    const KeepalivedFile::Instance& instance) {
  const std::string named = "vrrp_instance " + instance.name;
  const KeepalivedFile::TrackFile* role = conf.find(config.vip_role_file);
  if (role == nullptr || !tracks(instance, role->name)) {
    conf.error(fmt::format(
        "{} does not track vip.role_file = {}: it holds the address whatever tandemqd says", named,
        config.vip_role_file));
  } else {
    check_role_track(conf, *role, instance);
  }
  if (instance.nopreempt)
    conf.error(named + " must not have nopreempt: a new primary could not claim the address");
  if (config.vip_claim_file.empty()) return;
  const KeepalivedFile::TrackFile* claim = conf.find(config.vip_claim_file);
  if (claim == nullptr || !tracks(instance, claim->name))
    conf.report.warning(fmt::format(
        "{}: {} does not track vip.claim_file = {}: a primary that hangs keeps the address; {}",
        conf.path, named, config.vip_claim_file, kPrint));
}

// Checks keepalived.conf. Earlier example files created the role file's directory with /bin/mkdir.
void check_file(const FailoverConfig& config, const KeepalivedCheck& conf) {
  if (conf.file.startup_script.starts_with("/bin/"))
    conf.error(
        "startup_script: write /usr/bin/mkdir for /bin/mkdir; keepalived 2.3 does not run a "
        "program through a symbolic link, and takes the address at boot before tandemqd allows it");
  const auto& all = conf.file.instances;
  const auto ours = std::ranges::find_if(
      all, [&](const auto& instance) { return has_addresses(instance, config.vip_address); });
  if (ours != all.end()) return check_instance(config, conf, *ours);
  if (conf.file.includes)
    return conf.report.warning(conf.path +
                               " includes other files, which the doctor does not read: name the "
                               "one that has vip.address with --keepalived-conf");
  conf.error("no vrrp_instance has vip.address = " + config.vip_address);
}

}  // namespace

void check_vip(const Facts& facts, Report& report) {
  if (!facts.config) return;
  const FailoverConfig& config = facts.config->failover;
  if (!config.vip_kubernetes_service.empty() && !facts.vip_problem.empty())
    return report.error(fmt::format(
        "vip.kubernetes_service = {}: {}. The Service must exist, and the service account needs "
        "the verbs get and patch on it",
        config.vip_kubernetes_service, facts.vip_problem));
  if (!config.vip_kubernetes_service.empty())
    return report.ok("clients use the Service " + config.vip_kubernetes_service +
                     ", which the primary points at itself");
  const bool is_used = !config.vip_role_file.empty() || !config.vip_command.empty();
  if (!is_used && config.vip_address.empty()) {
    if (facts.config->replication.peer.empty()) return;
    report.ok(
        config.relay
            ? "both nodes accept clients (failover.relay), so any load balancer works"
            : "there is no virtual IP address (vip.*): clients need the addresses of both nodes");
    return;
  }
  report.set_submitted(true);
  check_directory("vip.role_file", config.vip_role_file, facts.role_directory, report);
  check_directory("vip.claim_file", config.vip_claim_file, facts.claim_directory, report);
  if (!is_used)
    return report.warning(
        fmt::format("vip.address = {} is set, but nothing moves it: set vip.role_file for "
                    "keepalived, or vip.command",
                    config.vip_address));
  if (config.vip_address.empty())
    return report.warning(
        "vip.address is not set, so the broker cannot check where the address is: set it");
  if (!config.vip_command.empty()) check_vip_command(facts, report);
  report.set_submitted(false);
  if (facts.vip_assigned && facts.status_error.empty()) check_vip_location(facts, report);
}

void check_keepalived(const Facts& facts, Report& report) {
  if (!facts.config || facts.config->failover.vip_role_file.empty()) return;
  const std::size_t before = report.count();
  if (!facts.keepalived_runs)
    report.error("keepalived does not run, so nothing moves vip.address: " +
                 advice_for(Advice::start_keepalived));
  if (!facts.keepalived && in_container()) {
    if (!facts.keepalived_unreadable.empty()) return report.warning(facts.keepalived_unreadable);
    if (facts.keepalived_runs)
      report.ok("keepalived runs; its configuration is in another container, and is not checked");
    return;
  }
  if (!facts.keepalived) {
    return report.warning(facts.keepalived_unreadable +
                          ": run doctor as root, or name the file with --keepalived-conf");
  }
  report.set_submitted(true);
  check_file(facts.config->failover, {facts.keepalived_path, *facts.keepalived, report});
  if (report.count() == before)
    report.ok(fmt::format("keepalived runs, and {} follows tandemqd", facts.keepalived_path));
}

}  // namespace tandemq::doctor
