// Runs `tandemqctl pair ...`. `create` waits for the other machine and is the server that it joins,
// so the broker needs no protocol for it.
#include "base/text.hpp"
#include "cli/handlers.hpp"
#include "cli/output.hpp"
#include "cli/settings_source.hpp"
#include "cli/setup/invitation.hpp"
#include "cli/setup/keepalived_command.hpp"
#include "cli/setup/pair_code.hpp"
#include "cli/setup/pair_files.hpp"
#include "cli/setup/pair_node.hpp"
#include "cli/setup/pair_plan.hpp"
#include "cli/setup/pair_wire.hpp"
#include "config/files.hpp"
#include "config/listeners/listener_url.hpp"
#include "config/shared_settings.hpp"
#include "config/text_files.hpp"
#include "config/vip_addresses.hpp"
#include "replication/follower_key.hpp"

#include <algorithm>

#include <fmt/core.h>

namespace tandemq {
namespace {

using Readers = ConfigFile::Readers;

constexpr std::uint16_t kReplacePort = 7401;  // The broker has kPairPort.
constexpr Seconds kSyncTimeout = 60s;

// ---------------------------------------------------------------- files

std::vector<ConfigFile> with_own(std::vector<ConfigFile> files, const PairPlan::Node& node) {
  files.push_back({kPairConf, node.settings});
  files.push_back({kKeepalivedConf, node.keepalived, Readers::all});
  return files;
}

// Those that are there already are not written again.
std::vector<ConfigFile> changed_ones(std::vector<ConfigFile> files) {
  std::erase_if(files, [](const ConfigFile& one) {
    const auto there = read_text_file(one.path);
    return there && *there == one.content;
  });
  return files;
}

// ---------------------------------------------------------------- create, replace

class Create {
 public:
  Create(const AdminClient& client, std::string vip, std::string node, Config config)
      : client_(client),
        vip_(std::move(vip)),
        node_(std::move(node)),
        config_(std::move(config)),
        replaces_(!config_.replication.peer.empty()) {}

  int run();

 private:
  [[nodiscard]] MachineFacts look() const { return look_at_machine(client_, node_, pair_ports()); }
  Result<std::string> pair_up(PairWire& wire, const MachineFacts& first,
                              const MachineFacts& second);
  Result<std::string> form(PairWire& wire, PairNode& node, const MachineFacts& first,
                           const MachineFacts& second);

  const AdminClient& client_;
  const std::string vip_;
  const std::string node_;
  const Config config_;
  const bool replaces_;  // The pair is there, and gets another second node.
};

int Create::run() {
  MachineFacts first = look();
  std::vector<std::string> objections = machine_objections(vip_, first);
  const std::string address = without_prefix(vip_);
  if (!replaces_ && is_address_taken(address))
    objections.push_back(fmt::format("Another machine has the address {} already.", address));
  if (!objections.empty()) return refuse(objections);

  const auto check = [&](const JoiningMachine& second) {
    first = look();  // Its clock, above all.
    return pair_objections(vip_, first, second.facts, second.discard);
  };
  const auto add = [&](PairWire& wire, const JoiningMachine& second) {
    return pair_up(wire, first, second.facts);
  };
  return invite({address_beside(vip_, first), replaces_ ? kReplacePort : kPairPort, check, add});
}

Result<std::string> Create::pair_up(PairWire& wire, const MachineFacts& first,
                                    const MachineFacts& second) {
  PairNode node(client_);
  auto formed = form(wire, node, first, second);
  // Tell the other side before this one is undone, which takes seconds.
  if (!formed) static_cast<void>(wire.send({{"failed", formed.error().text}}));
  return formed;
}

// The second node comes first: as long as it fails, no client of this one notices anything.
Result<std::string> Create::form(PairWire& wire, PairNode& node, const MachineFacts& first,
                                 const MachineFacts& second) {
  const auto router_id = replaces_ ? installed_router_id(kConfigFile, config_) : 0U;
  if (!router_id) return tl::unexpected(router_id.error());
  const auto plan = pair_plan(vip_, first, second, config_, *router_id);
  if (!plan) return tl::unexpected(plan.error());
  const std::vector<std::string> names = {plan->vip, first.node, second.node, plan->first.address,
                                          plan->second.address};
  const auto common = common_files(config_, names);
  if (!common) return tl::unexpected(common.error());
  const auto offer = make_offer(plan->second.settings, *common, *router_id);
  if (auto sent = send_offer(wire, second.node, offer); !sent) return tl::unexpected(sent.error());

  PairPlan::Node own = plan->first;
  if (const auto before = read_text_file(kPairConf))
    own.settings =
        replaces_ ? with_addresses_of(own.settings, *before) : with_rest_of(*before, own.settings);
  const std::vector<ConfigFile> files = changed_ones(with_own(*common, own));
  Result<void> done = node.put(files);
  if (done && !files.empty()) done = node.restart(false);
  if (done) done = node.await_pair(kSyncTimeout, [&] { return wire.check_waiting(); });
  const std::string text = fmt::format(
      "The pair serves on {}:1883. {} leads, {} takes over: at once if only {}'s process dies, "
      "within 1.3 s if its machine does.",
      plan->vip, first.node, second.node, first.node);
  if (done) done = wire.finish(text);
  if (!done) return tl::unexpected(done.error());
  node.keep();
  return text;
}

// ---------------------------------------------------------------- join, leave, plan

// Whether the other side has said that the nodes are in sync; if it is lost, what this node says
// counts. A follower at another site may wait for hours.
Result<std::string> await_end(PairWire& wire, PairNode& node) {
  auto end = wire.receive(kStepTimeout);
  while (end && end->contains("waits")) end = wire.receive(kStepTimeout);
  if (end && end->contains("done")) return text_of(*end, "done");
  if (end) return failure(text_of(*end, "failed"));
  const auto synced = node.await_pair(1s, [] { return Result<void>(); });
  if (!synced) return tl::unexpected(end.error());
  return std::string("The nodes are in sync.");
}

std::string farewell(bool follows, bool in_sync, const std::string& other) {
  const std::string alone = "This machine is a broker of its own now, ";
  if (follows)
    return alone + (in_sync
                        ? fmt::format("without data. It no longer follows the pair of {}.", other)
                        : "with all data.");
  return alone + (in_sync ? fmt::format("without data. {} serves the clients, and runs alone until "
                                        "'tandemqctl pair replace'.",
                                        other)
                          : "with all data. No machine has the virtual IP address any more: "
                            "clients connect to the address of this machine.");
}

// NAME=ADDRESS/BITS, as if that machine had said so.
Result<MachineFacts> described(const Json& arguments, const char* name) {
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

int run_pair_create(const AdminClient& client, const Request& request) {
  auto read = valid_config(read_settings(kConfigFile));
  if (!read) return complain(read.error());
  Config& config = *read;
  const bool replaces = request.command->name == "pair replace";
  const bool has_pair = !config.replication.peer.empty();
  if (has_pair != replaces)
    return complain(kRefused,
                    has_pair ? fmt::format("This machine is a node of a pair already, with {}. "
                                           "'tandemqctl pair replace' gives it another one.",
                                           config.replication.peer)
                             : "This machine is not a node of a pair: 'tandemqctl pair "
                               "create' makes one.");
  std::string vip = replaces ? config.failover.vip_address : text_of(request.arguments, "vip");
  const std::string node = replaces ? config.node_id : text_of(request.arguments, "node");
  return Create(client, std::move(vip), node, std::move(config)).run();
}

int run_pair_join(const AdminClient& client, const Request& request) {
  const auto code = read_pair_code(text_of(request.arguments, "code"));
  if (!code) return complain(kWrongUse, code.error().text);
  const std::string host = text_of(request.arguments, "host");
  const HostPort to = parse_host_port(host).value_or(HostPort{host, kPairPort});
  const Config config = read_settings(kConfigFile).config;
  const std::string peer =
      config.follower.of.empty() ? config.replication.peer : config.follower.of.front();
  if (!peer.empty())
    return complain(kRefused, fmt::format("This machine is a node of a pair already, with {}. To "
                                          "take it out, run 'tandemqctl pair leave'.",
                                          peer));
  for (const NetworkAddress& own : network_addresses().value_or(std::vector<NetworkAddress>()))
    if (same_address(own.address, to.host))
      return complain(kRefused, host + " is this machine. Type the command on the other one.");
  auto connected = connect_to_create(to.host, to.port);
  if (!connected) return complain(connected.error());
  auto wire = PairWire::open(std::move(*connected), *code);
  if (!wire) return refuse({wire.error().text});
  const MachineFacts facts =
      look_at_machine(client, text_of(request.arguments, "node"), pair_ports());
  if (auto sent = wire->send({{"facts", to_json(facts)},
                              {"host", to.host},
                              {"discard", request.arguments.value("discard", false)}});
      !sent)
    return refuse({sent.error().text});
  const auto answer = wire->receive(kStepTimeout);
  if (!answer) return refuse({answer.error().text});
  if (answer->contains("objections"))
    return refuse(answer->at("objections").get<std::vector<std::string>>());
  if (answer->contains("failed")) return refuse({text_of(*answer, "failed")});

  PairNode node(client);
  const auto files = parse_offer(*answer, facts);
  Result<void> done = files ? check_replaceable(*files, config) : tl::unexpected(files.error());
  if (done) done = node.put(*files);
  if (done) done = node.restart(true);
  if (done && is_interrupted()) done = failure("Interrupted.");
  if (!done) {
    static_cast<void>(wire->send({{"failed", done.error().text}}));
    return refuse({done.error().text});
  }
  static_cast<void>(wire->send({{"ready", true}}));
  const auto end = await_end(*wire, node);
  if (!end) {
    static_cast<void>(wire->send({{"failed", end.error().text}}));  // Undoing this takes seconds.
    return refuse({end.error().text});
  }
  static_cast<void>(wire->send({{"kept", true}}));
  node.keep();
  static_cast<void>(wire->receive(kStepTimeout));  // The other side closes when it has finished.
  say(*end);
  return kDone;
}

int run_pair_leave(const AdminClient& client, const Request&) {
  const auto status = client.ask("status");
  if (!status) return complain(status.error());
  const Json peer = part_of(*status, "peer");
  if (peer.empty()) return complain(kRefused, "This machine is not a node of a pair.");
  const bool in_sync = peer.value("in_sync", false);
  if (peer.value("connected", false) && !in_sync)
    return complain(kRefused, "The nodes are not in sync yet: try again when they are.");
  if (in_sync && text_of(*status, "role") == "primary") {
    if (const auto moved = client.ask("switchover"); !moved) return complain(moved.error());
  }
  PairNode node(client);
  Result<void> done;
  for (const char* const path : {kKeepalivedConf, kPairSecret, kFollowerKey})
    if (done) done = node.remove(path);
  const auto before = read_text_file(kPairConf);
  if (!before) return complain(before.error());
  if (done) done = node.put({{kPairConf, without_pair(*before)}});
  if (done) done = node.restart(in_sync);
  if (!done) return refuse({done.error().text});
  node.keep();
  say(farewell(part_of(*status, "other_site").contains("followed"), in_sync,
               text_of(peer, "node")));
  return kDone;
}

int run_pair_plan(const AdminClient&, const Request& request) {
  const std::string vip = text_of(request.arguments, "vip");
  const auto first = described(request.arguments, "self");
  const auto second = described(request.arguments, "peer");
  if (!first) return complain(kWrongUse, first.error().text);
  if (!second) return complain(kWrongUse, second.error().text);
  const std::vector<std::string> objections = pair_objections(vip, *first, *second, false);
  for (const std::string& one : objections) complain(kRefused, one);
  if (!objections.empty()) return kRefused;
  const auto plan = pair_plan(vip, *first, *second, Config{});
  if (!plan) return complain(plan.error());
  Json all = Json::object();
  const auto add = [&](const std::string& node, const PairPlan::Node& files) {
    all[node] = {{kPairConf, files.settings}, {kKeepalivedConf, files.keepalived}};
  };
  add(first->node, plan->first);
  add(second->node, plan->second);
  if (request.json) {
    say(json_text(all));
    return kDone;
  }
  for (const auto& [node, files] : all.items())
    for (const auto& [path, text] : files.items())
      say(fmt::format("#### {}: {}\n{}", node, path, text.get<std::string>()));
  return kDone;
}

int run_follower_key(const AdminClient&, const Request& request) {
  Config config;
  config.replication.secret_file = text_of(request.arguments, "secret_file");
  // Otherwise the error would advise the owner of a running pair to make a new secret.
  if (const auto file = read_text_file(config.replication.secret_file); !file)
    return complain(kRefused, file.error().text + "; name the pair's replication.secret_file");
  auto text = follower_key_text(config);
  if (!text) return complain(text.error());
  text->pop_back();  // say() ends the line.
  say(request.json ? json_text(Json{{"key", *text}}) : *text);
  return kDone;
}

}  // namespace tandemq
