#include "cli/setup/witness_machine.hpp"

#include "base/fmt.hpp"
#include "base/ip_address.hpp"
#include "base/os/files.hpp"
#include "base/text.hpp"
#include "cli/config_files.hpp"
#include "cli/output.hpp"
#include "cli/service.hpp"
#include "cli/settings_source.hpp"
#include "cli/setup/invitation.hpp"
#include "cli/setup/remote_probes.hpp"
#include "config/host_port.hpp"
#include "config/vip_addresses.hpp"
#include "config/witness_address.hpp"
#include "failover/witness/link_witness.hpp"
#include "failover/witness/witness_store.hpp"

#include <unistd.h>

namespace tandemq {
namespace {

constexpr std::uint16_t kWitnessPort = 7404;
constexpr const char* kWitnessConf = "/etc/tandemq/conf.d/50-witness.conf";

Config own_settings() {
  return load_config(is_missing(kConfigFile) ? "" : kConfigFile, {}).config;
}

// Replaces this machine's broker by a witness that listens in the address family of `host`.
Result<void> start_witness(ConfigFiles& files, const std::string& host) {
  const std::string text = fmt::format(
      "# Written by 'tandemqctl pair join'. This machine is a witness, and not a broker.\n"
      "witness.listen = {}\n",
      format_host_port(wildcard_for(host), kWitnessPort));
  if (auto put = files.put({{kWitnessConf, text}}); !put) return put;
  if (!is_witness_machine())
    return failure("{} is not read: add the line 'include conf.d/*.conf' to {}.", kWitnessConf,
                   kConfigFile);
  return systemctl({"enable", "--quiet", kBrokerUnit}).and_then([] {
    return systemctl({"restart", kBrokerUnit});
  });
}

// Returns the last message of the inviting machine, which has tested the witness by then.
Result<std::string> serve_pair(PairWire& wire, const Json& offer, ConfigFiles& files) {
  const std::string pair = text_of(offer, "witness");
  if (!is_pair_name(pair)) return failure("The other machine has sent an invalid name.");
  Result<void> done =
      files.put({{witness_key_path(own_settings().witness.keys_dir, pair), text_of(offer, "key")}});
  if (done)
    done = is_witness_machine()
               ? systemctl({"start", kBrokerUnit})
               : start_witness(files, format_ip_address(wire.ends().ours.address.unmapped()));
  const auto listen = parse_host_port(own_settings().witness.listen).value_or(HostPort());
  if (done) done = wire.send({{"port", listen.port}});
  const auto end = done.and_then([&] { return wire.receive(kStepTimeout); });
  if (!end) return tl::unexpected(end.error());
  if (!end->contains("done")) return failure(text_of(*end, "failed"));
  return text_of(*end, "done");
}

std::string describe_record(const Result<WitnessResponse>& stored) {
  if (!stored) return stored.error().text;
  if (stored->kind == WitnessResponse::Kind::failed) return "the record is damaged";
  const auto record = parse_witness_record(stored->record);
  if (!record) return stored->revision == 0 ? "no record" : record.error().text;
  return fmt::format(
      "{} is the primary in term {}, {}", record->primary, record->term.counter,
      record->insync.size() == 1 ? "alone" : "and " + record->insync.back().node + " is in sync");
}

}  // namespace

int join_as_witness(PairWire& wire, const Json& offer) {
  const bool was_witness = is_witness_machine();
  ConfigFiles files;
  const auto done = serve_pair(wire, offer, files);
  static_cast<void>(wire.send(done ? Json{{"kept", true}} : Json{{"failed", done.error().text}}));
  if (done) {
    files.keep();
    print_line(*done);
    return kExitOk;
  }
  const bool has_changed = is_witness_machine() != was_witness;
  files.undo();
  if (has_changed) static_cast<void>(systemctl({"restart", kBrokerUnit}));
  return print_refusal({done.error().text});
}

bool is_witness_machine() {
  return !own_settings().witness.listen.empty();
}

int show_witness_machine(const Request& request) {
  const Config config = own_settings();
  if (const auto running = probe_connect(config.witness.listen); !running)
    return print_error(
        fmt::format("This machine is a witness, but it does not run: {}.", running.error().text));
  const ActingAs daemon_user(owner_of(config.data_dir));
  const std::string records = config.data_dir + kWitnessRecords;
  const std::string trial =
      fmt::format("{}/trial-{}", records, format_hex(Entropy().take_number()));
  const auto written = write_file(trial, "trial\n");
  ::unlink(trial.c_str());
  if (!written) return print_error("This machine is a witness, but " + written.error().text);
  std::string text = fmt::format("This machine is a witness, on {}.", config.witness.listen);
  for (const std::string& file : list_directory(config.witness.keys_dir).value_or(FileNames())) {
    const std::string pair = file.substr(0, file.rfind('.'));
    if (file.ends_with(".key"))
      text += fmt::format(" Pair {}: {}.", pair, describe_record(read_witness_file(records, pair)));
  }
  return print_message(request, text);
}

}  // namespace tandemq
