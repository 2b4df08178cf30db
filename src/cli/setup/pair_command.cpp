// Runs `tandemqctl pair create`, `add node`, `join`, `leave` and `key`. `create` is
// itself the server that the other machine joins, so the broker needs no protocol for that.
#include "base/fmt.hpp"
#include "base/os/path_owner.hpp"
#include "base/shell_word.hpp"
#include "base/text.hpp"
#include "base/time.hpp"
#include "cli/config_files.hpp"
#include "cli/handlers.hpp"
#include "cli/output.hpp"
#include "cli/service.hpp"
#include "cli/settings_source.hpp"
#include "cli/setup/client_route.hpp"
#include "cli/setup/invitation.hpp"
#include "cli/setup/keepalived_command.hpp"
#include "cli/setup/pair_certificate.hpp"
#include "cli/setup/pair_files.hpp"
#include "cli/setup/pair_plan.hpp"
#include "cli/setup/pair_wire.hpp"
#include "cli/setup/remote_probes.hpp"
#include "cli/setup/witness_command.hpp"
#include "cli/wanted_state.hpp"
#include "config/command_words.hpp"
#include "config/failover_config.hpp"
#include "config/files.hpp"
#include "config/finding.hpp"
#include "config/host_port.hpp"
#include "config/listeners/listener_url.hpp"
#include "config/text_files.hpp"
#include "config/vip_addresses.hpp"
#include "failover/membership.hpp"
#include "failover/witness/link_witness.hpp"
#include "failover/witness/witness_protocol.hpp"
#include "replication/follower_key.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <filesystem>
#include <functional>
#include <set>
#include <string>
#include <system_error>
#include <thread>
#include <vector>

namespace tandemq {
namespace {

using Readers = ConfigFile::Readers;

constexpr Seconds kSyncTimeout = 60s;
constexpr const char* kWitnessAdvice =
    " Without a third machine as a witness, a cut between the nodes can leave two primaries, and a "
    "node that boots alone waits for you. To add one, run 'tandemqctl pair add witness'.";

// ---------------------------------------------------------------- this machine

namespace fs = std::filesystem;
using Clock = std::chrono::steady_clock;

constexpr Milliseconds kSyncPollInterval = 100ms;
constexpr Seconds kFirstResponseTimeout = 30s;
constexpr Seconds kPortProbeTimeout = 12s;
constexpr Seconds kCommandRetryTime = 2s;  // The broker repeats a failed vip.command three times.
// The files that belong to one node and cluster. A node without replication.secret_file, such as
// a follower, keeps its own keys in the last two.
constexpr std::array kData = {"store",        "timeline",        "node.state", "pairing",
                              "config.bases", "config.rollback", "console",    "decoy.key"};
constexpr const char* kDataAside = "/before-pair/";

// Returns whether the nodes are in sync and, if this node is the primary, it has the virtual IP.
bool is_ready(const Json& status) {
  return meets(status, {text_of(status, "role") == "primary" ? "serving" : "", true});
}

// PairNode changes this machine's files, data and services when it joins or leaves a pair. Unless
// keep() is called, the destructor undoes everything, so a failed step or Ctrl-C leaves the machine
// as it was. A command owns it, and it blocks the main thread.
class PairNode {
 public:
  explicit PairNode(const AdminClient& client) : client_(client) {}
  ~PairNode();
  PairNode(const PairNode&) = delete;
  PairNode& operator=(const PairNode&) = delete;

  Result<void> put(const std::vector<ConfigFile>& files) { return files_.put(files); }
  Result<void> remove(const std::string& path) { return files_.remove(path); }
  // Restarts keepalived and the broker with the current files. With `empty`, the broker's data are
  // moved aside first. Fails if the configuration is invalid.
  Result<void> restart(bool empty);
  // Makes this node the primary of a new pair that has a witness. With `replaces_record`, the
  // witness has the record of an earlier pair of this node.
  Result<void> lead_with_witness(bool replaces_record);
  // Waits until the witness and vip.command, if the node has them, have worked since restart().
  // Fails with the broker's description of the fault. Does nothing on a node with keepalived.
  Result<void> await_witness_and_command();
  // Waits until the nodes are in sync and, on a primary, keepalived has assigned the virtual IP.
  // Calls `check` ten times a second. Fails if `check` fails, on a timeout, and on a signal.
  Result<void> await_pair(Milliseconds timeout, const std::function<Result<void>()>& check);
  // Waits a few seconds for the first result of the port probes, and returns whether they fail.
  [[nodiscard]] bool port_probes_fail() const;
  // Turns the port probes off for both nodes. Call it after keep().
  Result<void> turn_off_port_probes();
  // Makes the changes final, and deletes the data that were moved aside.
  void keep();

 private:
  Result<void> set_data_aside();
  void put_data_back();

  const AdminClient& client_;
  ConfigFiles files_;
  FailoverConfig failover_;  // The settings of the last restart().
  bool restarted_ = false;
  std::string data_dir_;  // The data.dir whose content was moved aside; empty if none was.
};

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
  TRY(words, parse_command("vip.command", failover_.vip_command));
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
  TRY(done, put({{kPairConf, *settings + "failover.probe_ports = false\n"}}));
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

// ---------------------------------------------------------------- files

std::vector<ConfigFile> with_node_files(std::vector<ConfigFile> files, const PairPlan::Node& node) {
  files.push_back({kPairConf, node.settings});
  if (!node.keepalived.empty()) files.push_back({kKeepalivedConf, node.keepalived, Readers::all});
  return files;
}

// Returns the files whose content differs from that on the disk.
std::vector<ConfigFile> changed_files(std::vector<ConfigFile> files) {
  std::erase_if(files, [](const ConfigFile& file) {
    const auto there = read_text_file(file.path);
    return there && *there == file.content;
  });
  return files;
}

// ---------------------------------------------------------------- create, replace

// Returns the directory of the scripts for clouds, which has the same prefix as this program.
std::string script_directory() {
  std::error_code ignored;  // The broker's check of vip.command reports a wrong path.
  const auto program = std::filesystem::read_symlink("/proc/self/exe", ignored);
  return (program.parent_path().parent_path() / "libexec/tandemq").string();
}

std::string created_message(const PairPlan& plan, const std::string& primary,
                            const std::string& standby) {
  const std::string place =
      plan.vip.empty()
          ? fmt::format(
                "The pair serves on port 1883 of {} and {}. A load balancer should use both, and "
                "check /health/ready on port 9883.",
                plan.first.address, plan.second.address)
          : fmt::format("The pair serves on {}.", format_host_port(plan.vip, kMqttPort));
  return fmt::format(
      "{} {} is the primary, {} takes over: at once if only {}'s process dies, within 1.3 s if its "
      "machine does{}.{}",
      place, primary, standby, primary,
      plan.first.keepalived.empty() ? ", plus the time that the cloud needs to reroute clients"
                                    : "",
      plan.notice.empty() ? "" : " " + plan.notice);
}

// This is only a note, because all clients may connect by a DNS name.
void note_certificates_without(const std::string& vip, const Config& config) {
  std::set<std::string> paths;
  for (const ListenerConfig& listener : config.listeners)
    if (listener.tls && !is_local(listener)) paths.insert(listener.tls->cert);
  for (const std::string& path : paths)
    if (lacks_address(read_text_file(path).value_or(""), vip))
      print_note(fmt::format(
          "The certificate {} does not include {}, so TLS clients that connect by that address "
          "will reject it. Use a DNS name that it includes, or install another certificate with "
          "'tandemqctl tls set'.",
          path, vip));
}

// A firewall may admit only the devices' network, which is no fault.
void give_up_port_probes(PairNode& node) {
  const auto done = node.turn_off_port_probes();
  print_note(
      "The nodes cannot reach all of each other's client ports. Make sure that the "
      "firewalls of both machines admit your clients.");
  print_note(done
                 ? fmt::format(
                       "The port probes are turned off, so a blocked port will go unnoticed. To "
                       "turn them on, "
                       "admit the other node too, remove failover.probe_ports from {}, and reload.",
                       kPairConf)
                 : "failover.probe_ports could not be turned off: " + done.error().text);
}

class PairCreator {
 public:
  PairCreator(const AdminClient& client, ClientRoute route, std::string node, Config config)
      : client_(client),
        route_(std::move(route)),
        node_(std::move(node)),
        config_(std::move(config)),
        replaces_(!config_.replication.peer.empty()) {}

  int run();

 private:
  [[nodiscard]] MachineFacts own_facts() const {
    return collect_machine_facts(client_, node_, pair_ports());
  }
  [[nodiscard]] bool needs_record() const {
    return !replaces_ && (!route_.witness.empty() || has_witness(config_));
  }
  [[nodiscard]] std::vector<std::string> blockers_of(const MachineFacts& first) const;
  [[nodiscard]] Result<WitnessEntry> ask_witness() const;
  Result<void> check_record(const std::string& first, const std::string& second);
  Result<std::string> form(PairWire& wire, PairNode& node, const MachineFacts& first,
                           const JoiningMachine& joining);

  const AdminClient& client_;
  const ClientRoute route_;
  const std::string node_;
  const Config config_;
  const bool replaces_;      // Whether an existing pair gets a new second node.
  bool has_record_ = false;  // Whether the witness has the record of an earlier pair of this node.
};

int PairCreator::run() {
  MachineFacts first = own_facts();
  if (const auto blockers = blockers_of(first); !blockers.empty()) return print_refusal(blockers);

  const auto check = [&](const JoiningMachine& second) {
    const Instant received_at = to_instant(std::chrono::system_clock::now());
    const auto record =
        needs_record() ? check_record(first.node, second.facts.node) : Result<void>();
    first = own_facts();
    first.clock_ms = received_at.ms;  // The other machine has read its clock just before.
    auto blockers = route_blockers(route_, first, second.facts, second.link, second.discard);
    if (!record) blockers.push_back(record.error().text);
    return blockers;
  };
  const auto add = [&](PairWire& wire, const JoiningMachine& second) {
    PairNode node(client_);
    auto formed = form(wire, node, first, second);
    // Tell the other machine before the changes here are undone, which takes seconds.
    if (!formed) static_cast<void>(wire.send({{"failed", formed.error().text}}));
    return formed;
  };
  Invitation invitation{inviting_address(route_, first, config_),
                        replaces_ ? kReplacePort : kPairPort, check, add};
  if (!route_.command.empty() &&
      std::ranges::count(shipped_commands(script_directory()), route_.command) == 0)
    invitation.join_options = " --move-with=" + shell_word(route_.command);
  return invite(invitation);
}

// Returns the faults that can be found before the other machine is there.
std::vector<std::string> PairCreator::blockers_of(const MachineFacts& first) const {
  std::vector<std::string> all = route_blockers(route_, first);
  const auto add_error = [&all](const auto& result) {
    if (!result) all.push_back(result.error().text);
  };
  const std::string address = without_prefix(route_.vip);
  if (!replaces_ && route_.uses_keepalived() && is_address_taken(address))
    all.push_back(fmt::format("Another machine already has the address {}.", address));
  for (const ListenerConfig& listener : config_.listeners)
    if (!replaces_ && !is_loopback(listener.host) && is_among(first.addresses, listener.host))
      all.push_back(fmt::format(
          "The listener {} works only at this machine's own address: change its address to {}.",
          listener.url, format_host_port(wildcard_for(listener.host), listener.port)));
  add_error(parse_command("vip.command", route_.command));
  if (needs_record()) add_error(ask_witness());
  if (route_.names.empty()) return all;
  add_error(common_files(config_, route_.names));
  if (read_text_file(kPairCert))
    all.push_back(fmt::format(
        "{} exists and is kept, so leave out --name. 'tandemqctl tls issue' adds a name later.",
        kPairCert));
  return all;
}

Result<WitnessEntry> PairCreator::ask_witness() const {
  Config config = config_;
  if (!route_.witness.empty()) config.witness.etcd = route_.witness;
  return probe_witness(config);
}

// A failed attempt and `pair leave` leave a record behind, which the new pair may replace.
Result<void> PairCreator::check_record(const std::string& first, const std::string& second) {
  const TRY(entry, ask_witness());
  has_record_ = entry->record.has_value();
  if (!has_record_) return {};
  const WitnessRecord& record = *entry->record;
  const auto term = client_.ask("status").value_or(Json::object()).value("term", std::uint64_t{0});
  if ((record.primary == first || record.primary == second) && record.term.counter <= term)
    return {};
  return failure("{}.", failover::kForeignRecord);
}

// Sets up both nodes. The second goes first, so that a failure there does not affect this node's
// clients.
Result<std::string> PairCreator::form(PairWire& wire, PairNode& node, const MachineFacts& first,
                                      const JoiningMachine& joining) {
  const MachineFacts& second = joining.facts;
  const TRY(router_id,
            replaces_ && route_.uses_keepalived() ? installed_router_id(kConfigFile, config_) : 0U);
  const TRY(plan, route_plan(route_, first, second, joining.link, config_, *router_id));
  std::vector<std::string> names = route_.names;
  if (!plan->vip.empty()) names.push_back(plan->vip);
  names.insert(names.end(), {first.node, second.node, plan->first.address, plan->second.address});
  const TRY(common, common_files(config_, names));
  const auto offer = make_offer(plan->second.settings, *common, *router_id);
  TRY(sent, send_offer(wire, second.node, offer));

  PairPlan::Node own = plan->first;
  if (const auto before = read_text_file(kPairConf))
    own.settings =
        replaces_ ? with_addresses_of(own.settings, *before) : with_rest_of(*before, own.settings);
  const std::vector<ConfigFile> files = changed_files(with_node_files(*common, own));
  Result<void> done = node.put(files);
  if (done && !files.empty()) done = node.restart(false);
  if (done && needs_record()) done = node.lead_with_witness(has_record_);
  if (done) done = node.await_pair(kSyncTimeout, [&] { return wire.check_waiting(); });
  if (done && !replaces_) done = node.await_witness_and_command();
  const bool has_handed_over =
      done && text_of(client_.ask("status").value_or(Json::object()), "role") == "standby";
  std::string text = has_handed_over ? created_message(*plan, second.node, first.node)
                                     : created_message(*plan, first.node, second.node);
  if (!has_witness(config_) && route_.witness.empty() && !route_.adds_witness)
    text += kWitnessAdvice;
  const bool probes_fail = done && node.port_probes_fail();
  if (done) done = wire.finish(text);
  if (!done) return tl::unexpected(done.error());
  node.keep();
  if (probes_fail) give_up_port_probes(node);
  if (!replaces_ && !plan->vip.empty()) note_certificates_without(plan->vip, config_);
  return text;
}

// ---------------------------------------------------------------- join, leave, plan

// Waits until the inviting machine reports the outcome, and returns its message. If the connection
// is lost, this node's own status decides. A follower may wait for hours.
Result<std::string> await_end(PairWire& wire, PairNode& node) {
  auto end = wire.receive(kStepTimeout);
  while (end && end->contains("waits")) end = wire.receive(kStepTimeout);
  if (end && end->contains("done")) return text_of(*end, "done");
  if (end) return failure(text_of(*end, "failed"));
  const auto synced = node.await_pair(1s, [] { return Result<void>(); });
  if (!synced) return tl::unexpected(end.error());
  return std::string("The nodes are in sync.");
}

std::string leave_message(bool follows, bool in_sync, bool had_keepalived,
                          const std::string& other) {
  const std::string alone = "This machine is now a standalone broker, ";
  if (follows)
    return alone + (in_sync
                        ? fmt::format("without data. It no longer follows the pair of {}.", other)
                        : "with all data.");
  if (in_sync)
    return fmt::format(
        "{}without data. {} serves the clients, and runs alone until 'tandemqctl "
        "pair add node'.",
        alone, other);
  return alone + (had_keepalived
                      ? "with all data. No machine has the virtual IP address any more: "
                        "clients connect to the address of this machine."
                      : "with all data. Clients connect to the address of this machine.");
}

// Parses the argument `name`, NAME=ADDRESS/BITS, into the facts of such a machine.
Result<MachineFacts> parse_machine_argument(const Json& arguments, const char* name) {
  const std::string text = text_of(arguments, name);
  const std::size_t equals = text.find('=');
  const std::size_t slash = text.find('/');
  if (equals == 0 || equals == std::string::npos || slash == std::string::npos || slash < equals)
    return failure("--{}={}: expected NAME=ADDRESS/BITS, such as a=192.0.2.1/24.", name, text);
  MachineFacts facts;
  facts.node = text.substr(0, equals);
  const std::string gateway = text_of(arguments, "gateway");
  if (!gateway.empty()) facts.gateways.push_back(gateway);
  const std::string interface = text_of(arguments, "interface");
  facts.addresses.push_back({interface.empty() ? "eth0" : interface,
                             text.substr(equals + 1, slash - equals - 1),
                             leading_number<unsigned>(text.substr(slash + 1)).value_or(0)});
  return facts;
}

}  // namespace

Result<int> run_pair_create(const AdminClient& client, const Request& request) {
  TRY(read, valid_config(read_settings(kConfigFile)));
  Config& config = *read;
  if (!config.replication.nodes.empty())
    return print_error(
        "This machine is a node of the pair in replication.nodes. To replace the other node, start "
        "a new one with the same settings and an empty data.dir.");
  const bool replaces = request.command->name == "pair add";
  const bool has_pair = !config.replication.peer.empty();
  if (has_pair != replaces)
    return print_error(has_pair ? fmt::format("This machine is a node of a pair already, with {}. "
                                              "'tandemqctl pair add node' replaces the other node.",
                                              config.replication.peer)
                                : "This machine is not a node of a pair: 'tandemqctl pair "
                                  "create' makes one.");
  auto route = replaces ? client_route_of(config)
                        : parse_client_route(request.arguments, config, script_directory());
  if (!route) return print_usage_error(route.error().text);
  const std::string node = replaces ? config.node_id : text_of(request.arguments, "node");
  const int created = PairCreator(client, *route, node, std::move(config)).run();
  if (created != kExitOk || !route->adds_witness) return created;
  print_line(
      "The witness is next. Until it is added, a cut between the nodes can leave two primaries. If "
      "this is interrupted, run 'tandemqctl pair add witness'.");
  return run_add_witness(client, request);
}

Result<int> run_pair_join(const AdminClient& client, const Request& request) {
  const auto code = parse_pair_code(text_of(request.arguments, "code"));
  if (!code) return print_usage_error(code.error().text);
  std::vector<std::string> commands = shipped_commands(script_directory());
  if (request.arguments.contains("move_with")) {
    const auto command = move_command(text_of(request.arguments, "move_with"), script_directory());
    if (!command) return print_usage_error(command.error().text);
    commands.push_back(*command);
  }
  const std::string host = text_of(request.arguments, "host");
  const HostPort to = parse_host_port(host).value_or(HostPort{host, kPairPort});
  const Config config = read_settings(kConfigFile).config;
  const std::string peer =
      config.follower.of.empty() ? config.replication.peer : config.follower.of.front();
  if (!peer.empty())
    return print_error(
        fmt::format("This machine is a node of a pair already, with {}. To "
                    "take it out, run 'tandemqctl pair leave'.",
                    peer));
  if (is_among(network_addresses().value_or(std::vector<NetworkAddress>()), to.host))
    return print_error(host + " is this machine. Type the command on the other one.");
  TRY(connected, connect_to_inviter(to.host, to.port));
  auto wire = PairWire::open(std::move(*connected), *code);
  if (!wire) return print_refusal({wire.error().text});
  const MachineFacts facts =
      collect_machine_facts(client, text_of(request.arguments, "node"), pair_ports());
  if (auto sent = wire->send({{"facts", to_json(facts)},
                              {"host", to.host},
                              {"discard", request.arguments.value("discard", false)}});
      !sent)
    return print_refusal({sent.error().text});
  const auto response = wire->receive(kStepTimeout);
  if (!response) return print_refusal({response.error().text});
  if (response->contains("blockers"))
    return print_refusal(response->at("blockers").get<std::vector<std::string>>());
  if (response->contains("failed")) return print_refusal({text_of(*response, "failed")});
  if (response->contains("witness")) return join_as_witness(*wire, *response);

  PairNode node(client);
  const auto files = parse_offer(*response, facts, commands);
  Result<void> done = files ? check_replaceable(*files, config) : tl::unexpected(files.error());
  if (done) done = node.put(*files);
  if (done) done = node.restart(true);
  if (done) done = node.await_witness_and_command();
  if (done && is_interrupted()) done = failure("Interrupted.");
  if (!done) {
    static_cast<void>(wire->send({{"failed", done.error().text}}));
    return print_refusal({done.error().text});
  }
  static_cast<void>(wire->send({{"ready", true}}));
  const auto end = await_end(*wire, node);
  if (!end) {
    static_cast<void>(wire->send({{"failed", end.error().text}}));  // Undoing this takes seconds.
    return print_refusal({end.error().text});
  }
  static_cast<void>(wire->send({{"kept", true}}));
  node.keep();
  static_cast<void>(wire->receive(kStepTimeout));  // The other side closes when it has finished.
  print_line(*end);
  return kExitOk;
}

Result<int> run_pair_leave(const AdminClient& client, const Request&) {
  const TRY(status, client.ask("status"));
  const Json peer = part_of(*status, "peer");
  if (peer.empty()) return print_error("This machine is not a node of a pair.");
  const bool in_sync = peer.value("in_sync", false);
  if (peer.value("connected", false) && !in_sync)
    return print_error("The nodes are not in sync yet: try again when they are.");
  if (in_sync && text_of(*status, "role") == "primary") {
    if (const auto moved = client.ask("switchover"); !moved) return print_error(moved.error());
  }
  PairNode node(client);
  Result<void> done;
  for (const char* const path : {kKeepalivedConf, kPairSecret, kFollowerKey})
    if (done) done = node.remove(path);
  const TRY(before, read_text_file(kPairConf));
  if (done) done = node.put({{kPairConf, without_pair(*before)}});
  if (done) done = node.restart(in_sync);
  if (!done) return print_refusal({done.error().text});
  node.keep();
  print_line(leave_message(part_of(*status, "other_site").contains("followed"), in_sync,
                           part_of(*status, "vip").contains("assigned"), text_of(peer, "node")));
  return kExitOk;
}

Result<int> run_pair_plan(const AdminClient&, const Request& request) {
  const std::string vip = text_of(request.arguments, "vip");
  const auto first = parse_machine_argument(request.arguments, "self");
  const auto second = parse_machine_argument(request.arguments, "peer");
  if (!first) return print_usage_error(first.error().text);
  if (!second) return print_usage_error(second.error().text);
  const std::vector<std::string> blockers = pair_blockers(vip, *first, *second, false);
  for (const std::string& blocker : blockers) print_error(blocker);
  if (!blockers.empty()) return kExitFailure;
  const TRY(plan, pair_plan(vip, *first, *second, Config{}));
  Json all = Json::object();
  const auto add = [&](const std::string& node, const PairPlan::Node& files) {
    all[node] = {{kPairConf, files.settings}, {kKeepalivedConf, files.keepalived}};
  };
  add(first->node, plan->first);
  add(second->node, plan->second);
  if (request.json) {
    print_line(json_text(all));
    return kExitOk;
  }
  for (const auto& [node, files] : all.items())
    for (const auto& [path, text] : files.items())
      print_line(fmt::format("#### {}: {}\n{}", node, path, text.get<std::string>()));
  return kExitOk;
}

Result<int> run_pair_key(const AdminClient&, const Request& request) {
  Config config;
  config.replication.secret_file = text_of(request.arguments, "secret_file");
  // Otherwise the error would advise the owner of a running pair to make a new secret.
  if (const auto file = read_text_file(config.replication.secret_file); !file)
    return print_error(file.error().text + "; name the pair's replication.secret_file");
  TRY(text, text_of(request.arguments, "part") == "follower"
                ? follower_key_text(config)
                : read_secrets(config.replication.secret_file).map(witness_key_text));
  text->pop_back();  // print_line() ends the line.
  print_line(request.json ? json_text(Json{{"key", *text}}) : *text);
  return kExitOk;
}

}  // namespace tandemq
