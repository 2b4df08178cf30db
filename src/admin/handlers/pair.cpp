// Handlers that compare the nodes of a pair, move the primary role, and manage the witness, the
// virtual addresses and diverged data.
#include "admin/commands/command.hpp"
#include "admin/diverged_service.hpp"
#include "admin/handlers/ask.hpp"
#include "admin/handlers/diverged_rows.hpp"
#include "admin/handlers/handlers.hpp"
#include "base/fmt.hpp"
#include "base/ip_address.hpp"
#include "base/os/files.hpp"
#include "base/text.hpp"
#include "broker/operate.hpp"
#include "config/config.hpp"
#include "config/vip_addresses.hpp"
#include "config/witness_address.hpp"
#include "failover/witness/witness_protocol.hpp"
#include "replication/comparison.hpp"
#include "storage/recovery/diverged.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <cstring>
#include <fstream>
#include <future>
#include <memory>
#include <set>
#include <thread>
#include <utility>
#include <variant>

namespace tandemq {
namespace {

constexpr Seconds kVerifyTimeout = 25s;  // tandemqctl waits for 30 s.
constexpr Seconds kVerifyHold = 10s;     // The time to repeat a request that has timed out.
constexpr Milliseconds kOutcomePollInterval = 10ms;
constexpr Seconds kRecordTimeout = 5s;
constexpr Milliseconds kFenceReplyTimeout = 35s;  // The fence command may run for 30 s.
// Longer than the timeouts of SiteHandover, and than a switchover with the default settings.
constexpr Milliseconds kHandoverReplyTimeout = 25s;

Json to_json(const Comparison& seen) {
  const bool equal = seen.phase() == Comparison::Phase::equal;
  return {{"verdict", equal ? "equal" : "different"},
          {"first_lsn", seen.first_lsn()},
          {"last_lsn", seen.last_lsn()},
          {"parts", seen.parts()},
          {"sessions", seen.next_session()},
          {"local_digest", format_hex(seen.ours())},
          {"peer_digest", format_hex(seen.theirs())},
          {"reason", seen.why()}};
}

// Compares the nodes part by part, while the broker keeps running.
Result<Json> verify(const AdminContext& admin, const Json&) {
  const auto parts_before = ask(admin.runner, [&admin](Primary&, Instant now) {
    Feed& feed = admin.runner.feed();
    return feed.begin_comparison(now)
        .map([&feed] { return feed.comparison().parts(); })
        .map_error([](const Error& why) {
          return Error{fmt::format("Nothing was compared: {}.", why.text)};
        });
  });
  if (!parts_before) return tl::unexpected(parts_before.error());
  bool has_advanced = false;
  const auto until = std::chrono::steady_clock::now() + kVerifyTimeout;
  while (std::chrono::steady_clock::now() < until) {
    const auto seen =
        ask(admin.runner, [&admin](Primary&, Instant) { return admin.runner.feed().comparison(); });
    if (!seen) return tl::unexpected(seen.error());
    if (seen->phase() == Comparison::Phase::broken)
      return failure("The comparison did not finish: {}.", seen->why());
    if (seen->phase() != Comparison::Phase::under_way) return to_json(*seen);
    has_advanced = seen->parts() != *parts_before;
    std::this_thread::sleep_for(kOutcomePollInterval);
  }
  if (has_advanced) {
    admin.runner.post([&runner = admin.runner](Primary&, Instant now) {
      runner.feed().hold_comparison(now + kVerifyHold);
    });
    return failure(std::string(kStillComparing));
  }
  return failure(
      "The comparison has not advanced for {} s. Check the standby's lag with 'tandemqctl status'.",
      kVerifyTimeout.count());
}

// Calls `request` on the core thread with the PairService and a Reply, and waits for that reply.
template <class Request>
Result<Json> ask_pair(const AdminContext& admin, Request request,
                      Milliseconds timeout = kCoreTimeout) {
  if (admin.pair == nullptr) return failure("This node has no peer: replication.peer is not set.");
  return ask_core_later<Json>(
      admin.io, [&admin, request](const Reply<Json>& reply) { request(*admin.pair, reply); },
      timeout);
}

Result<Json> promote(const AdminContext& admin, const Json& arguments) {
  if (admin.pair == nullptr) return failure("This node is the primary already.");
  const bool force = arguments.value("force", false);
  return ask_pair(
      admin, [force](PairService& pair, auto reply) { pair.requests().promote(force, reply); });
}

Result<Json> demote(const AdminContext& admin, const Json&) {
  const auto request = [](PairService& pair, auto reply) { pair.requests().demote(reply); };
  return ask_pair(admin, request, kHandoverReplyTimeout);
}

Result<Json> switch_over(const AdminContext& admin, const Json& arguments) {
  const bool force = arguments.value("force", false);
  const auto request = [force](PairService& pair, auto reply) {
    pair.switchover().request(force, reply);
  };
  return ask_pair(admin, request, kHandoverReplyTimeout);
}

Result<Json> hand_over_site(const AdminContext& admin, const Json&) {
  const auto request = [](PairService& pair, auto reply) { pair.switchover().request_site(reply); };
  return ask_pair(admin, request, kHandoverReplyTimeout);
}

Result<Json> fence_peer(const AdminContext& admin, const Json& arguments) {
  const bool force = arguments.value("force", false);
  const auto request = [force](PairService& pair, auto reply) {
    pair.fence().request(force, reply);
  };
  return ask_pair(admin, request, kFenceReplyTimeout);
}

template <bool kEstablish>
Result<Json> ask_witness(const AdminContext& admin, const Json&) {
  if (admin.pair == nullptr) return failure(failover::kWitnessNotSet);
  return ask_pair(
      admin, [](PairService& pair, auto reply) { reply(pair.requests().witness(kEstablish)); });
}

// Responds when the witness has stored the record.
Result<Json> write_first_record(const AdminContext& admin, const Json& arguments) {
  const auto until = std::chrono::steady_clock::now() + kRecordTimeout;
  auto witness = ask_witness<true>(admin, arguments);
  for (; witness && !witness->contains("primary"); witness = ask_witness<false>(admin, arguments)) {
    if (std::chrono::steady_clock::now() >= until)
      return failure(
          "The witness has not stored the record within {} s, and may still do so: see 'tandemqctl "
          "status --all'.",
          kRecordTimeout.count());
    std::this_thread::sleep_for(kOutcomePollInterval);
  }
  if (!witness || witness->value("primary", "") == admin.node_id) return witness;
  return failure("Another node has written the record first: see 'tandemqctl status --all'.");
}

Result<Json> leave_witness(const AdminContext& admin, const Json&) {
  return ask_pair(admin,
                  [](PairService& pair, auto reply) { reply(pair.requests().leave_witness()); });
}

// The broker may not change its own settings, so it creates a file that
// tandemq-witness-change.path waits for.
Result<Json> request_witness(const AdminContext& admin, const Json& arguments) {
  const TRY(config, current_config(admin));
  if (!is_in_pair(*config)) return failure("This machine is not a node of a pair.");
  const std::string address = text_of(arguments, "address");
  if (const auto parsed = parse_witness_address(address); !parsed && !address.empty())
    return tl::unexpected(parsed.error());
  const std::string path = parent_directory(config->admin_socket) + "/witness-request";
  return replace_file(path, address).map([&] { return Json{{"node", admin.node_id}}; });
}

// ---------------------------------------------------------------- vip
// `vip list`: which virtual address the clients use. The kernel knows that, so the core thread is
// not asked.

constexpr std::size_t kHostsShown = 10;
constexpr std::string_view kEstablished = "01";

// "0A0200C0:075B": each 32 bits of the address in the machine's byte order, then the port.
IpEndpoint parse_proc_endpoint(std::string_view text) {
  const std::string_view digits = take_until(text, ':');
  IpAddress address{digits.size() == 32, {}};
  for (std::size_t at = 0; at < address.size() && 2 * at < digits.size(); at += 4) {
    const auto word = parse_number<std::uint32_t>(digits.substr(2 * at, 8), 16).value_or(0);
    std::memcpy(&address.bytes[at], &word, sizeof word);
  }
  return {address.unmapped(), parse_number<std::uint16_t>(text, 16).value_or(0)};
}

Result<Json> describe_vip(const std::string& vip, const Config& config) {
  const auto address = parse_ip_address(without_prefix(vip));
  std::size_t count = 0;
  std::set<std::string> hosts;
  // Without IPv6 the second file does not exist.
  std::array<std::ifstream, 2> tables = {std::ifstream("/proc/net/tcp"),
                                         std::ifstream("/proc/net/tcp6")};
  if (!tables[0]) return failure("/proc/net/tcp cannot be read.");
  for (std::ifstream& table : tables) {
    for (std::string line; std::getline(table, line);) {
      std::vector<std::string> fields = split_words(line);
      fields.resize(4);  // Number, our end, the other end, state.
      const IpEndpoint ours = parse_proc_endpoint(fields[1]);
      if (fields[3] != kEstablished || ours.address != address ||
          std::ranges::find(config.listeners, ours.port, &ListenerConfig::port) ==
              config.listeners.end())
        continue;
      ++count;
      if (hosts.size() < kHostsShown)
        hosts.insert(format_ip_address(parse_proc_endpoint(fields[2]).address));
    }
  }
  return Json{{"address", vip}, {"connections", count}, {"from", join(hosts, " ")}};
}

Result<RowSource> list_vips(const AdminContext& admin, const Json&) {
  const TRY(config, current_config(admin));
  std::vector<Json> rows;
  for (const std::string& vip : vip_addresses(config->failover.vip_address)) {
    TRY(row, describe_vip(vip, *config));
    rows.push_back(std::move(*row));
  }
  return single_page(std::move(rows));
}

// ---------------------------------------------------------------- diverged
// Handlers for `diverged`: the tails that were cut off the log of either node. DivergedService
// executes the commands that change them.

constexpr std::size_t kPageBytes = 1U << 20U;  // Payload bytes per page.
constexpr Milliseconds kOrderTimeout = 25s;    // tandemqctl waits 30 s for a record.

std::string directory_of(const AdminContext& admin) {
  return admin.data_dir + "/diverged";
}

Result<std::shared_ptr<DivergedReader>> open_tail(const AdminContext& admin,
                                                  const Json& arguments) {
  const TRY(path, diverged_path(directory_of(admin), text_of(arguments, "name")));
  auto reader = std::make_shared<DivergedReader>();
  if (auto opened = reader->open(*path); !opened) return tl::unexpected(opened.error());
  return reader;
}

// ---------------------------------------------------------------- list and show

Result<RowSource> list_tails(const AdminContext& admin, const Json& arguments) {
  const TRY(own, diverged_list_rows(directory_of(admin), admin.node_id));
  const TRY(theirs, ask_core(admin.io, [&admin] { return admin.diverged.peer_rows(); }));
  std::vector<Json> lines;
  for (const Json* rows : {&*own, &*theirs})
    for (const Json& row : *rows)
      if (arguments.value("all", false) || text_of(row, "state") != "unacknowledged")
        lines.push_back(row);
  return single_page(std::move(lines));
}

std::size_t payload_bytes(const OpenedRecord& record) {
  std::size_t bytes = 0;
  for (const Mutation& mutation : record.mutations)
    if (const auto* stored = std::get_if<MessageStored>(&mutation))
      bytes += stored->message->size();
  return bytes;
}

Result<RowSource> show_tail(const AdminContext& admin, const Json& arguments) {
  TRY(opened, open_tail(admin, arguments));
  const auto rows_of = std::make_shared<DivergedRows>(arguments.value("messages", false));
  return RowSource([reader = std::move(*opened), rows_of](std::vector<Json>& rows) {
    for (std::size_t bytes = 0; rows.size() < kOperatePage && bytes < kPageBytes;) {
      const auto record = reader->next();
      if (!record) return end_with_error(rows, record.error());
      if (!*record) return false;
      bytes += payload_bytes(**record);
      rows_of->append_rows(**record, rows);
    }
    return true;
  });
}

// ---------------------------------------------------------------- replay, dismiss and delete

Json diverged_order(const char* verb, const Json& arguments) {
  return Json{{"verb", verb}, {"name", text_of(arguments, "name")}};
}

// The replay may take any time, and continues if the caller disconnects.
Result<RowSource> replay_tails(const AdminContext& admin, const Json& arguments) {
  const auto outcome = std::make_shared<std::promise<Result<Json>>>();
  const std::shared_future<Result<Json>> totals = outcome->get_future();
  asio::post(admin.io, [&admin, outcome, order = diverged_order("replay", arguments)] {
    admin.diverged.execute(order, [outcome](const Result<Json>& all) { outcome->set_value(all); });
  });
  return RowSource([&admin, outcome, totals](std::vector<Json>& rows) {
    if (totals.wait_for(kRowsWait) != std::future_status::ready)
      return !admin.io.stopped() ||
             end_with_error(rows, Error{"This node is stopping. Run the command again."});
    if (!totals.get()) return end_with_error(rows, totals.get().error());
    rows.push_back(*totals.get());
    return false;
  });
}

Result<Json> await_order(const AdminContext& admin, const Json& order) {
  const auto start = [&admin, order](const auto& reply) { admin.diverged.execute(order, reply); };
  return ask_core_later<Json>(admin.io, start, kOrderTimeout);
}

Result<Json> dismiss_tails(const AdminContext& admin, const Json& arguments) {
  return await_order(admin, diverged_order("dismiss", arguments));
}

Result<Json> delete_tail(const AdminContext& admin, const Json& arguments) {
  Json order = diverged_order("delete", arguments);
  order["force"] = arguments.value("force", false);
  return await_order(admin, order);
}

Result<Json> deliver_replayed(const AdminContext& admin, const Json& arguments) {
  const TRY(delivery, prepare_delivery(arguments));
  return change(admin, *delivery);
}

}  // namespace

void add_pair_handlers(HandlerTable& table) {
  table.add("verify", verify);
  table.add("promote", promote);
  table.add("demote", demote);
  table.add("switchover", switch_over);
  table.add("site handover", hand_over_site);
  table.add("fence", fence_peer);
  table.add("witness init", write_first_record);
  table.add("witness suspend", leave_witness);
  table.add("witness request", request_witness);
  table.add("vip list", list_vips);
  table.add("diverged list", list_tails);
  table.add("diverged show", show_tail);
  table.add("diverged replay", replay_tails);
  table.add("diverged dismiss", dismiss_tails);
  table.add("diverged delete", delete_tail);
  table.add("diverged deliver", deliver_replayed);
}

}  // namespace tandemq
