#include "cli/data/offline.hpp"

#include "admin/commands/harm.hpp"
#include "base/fmt.hpp"
#include "base/os/files.hpp"
#include "base/os/path_owner.hpp"
#include "cli/output.hpp"
#include "cli/terminal.hpp"
#include "server/net/change_harm.hpp"
#include "server/shared_config/item_diff.hpp"
#include "server/shared_config/rollback_request.hpp"
#include "storage/recovery/recover.hpp"
#include "storage/recovery/reports.hpp"
#include "storage/store/read_failure.hpp"
#include "storage/store/rocks_store.hpp"

#include <filesystem>
#include <memory>
#include <system_error>
#include <utility>

namespace tandemq {
namespace {

constexpr std::uint64_t kCountingCacheBytes = 16U << 20U;

struct StoreReport {
  Json record;
  std::vector<std::string> findings;  // A message for each damaged part.
};

Result<std::unique_ptr<RocksStore>> open_existing_store(const std::string& directory) {
  RocksOptions options;
  options.directory = directory;
  options.create_if_missing = false;
  options.may_rebuild = false;
  return RocksStore::open(std::move(options));
}

Result<StoreReport> show_store(const std::string& directory) {
  const TRY(store, open_existing_store(directory));
  StoreReport report{to_json((*store)->info(), tables_at_of(**store)), {}};
  std::error_code error;
  const auto space = std::filesystem::space(directory, error);
  if (!error) report.record["disk_free_bytes"] = space.available;
  State state;
  RecoverOptions how;
  how.message_cache_bytes = kCountingCacheBytes;
  how.checks_invariants = false;
  if (recover(**store, state, how).damage.empty()) {
    report.record["counts"] = counts_json(state);
  } else {
    report.findings.emplace_back("the contents cannot be counted; run 'tandemqctl store verify'");
  }
  return report;
}

Result<StoreReport> verify(const std::string& directory, const OnProgress& progress) {
  // A cached page would hide a bad sector. verify_directory() reports an unreadable directory.
  for (const std::string& name : list_directory(directory).value_or(FileNames()))
    evict_from_page_cache(fmt::format("{}/{}", directory, name));
  const TRY(verified, verify_directory(directory, progress));
  StoreReport report{to_json(*verified), {}};
  for (const Damage& damage : verified->damage)
    report.findings.push_back(fmt::format("damaged: {}: {}", damage.where, damage.what));
  for (const std::string& invariant : verified->broken)
    report.findings.push_back("broken invariant: " + invariant);
  return report;
}

// Loads the data into `state`. Returns the store, whose lock keeps the broker from starting.
Result<std::unique_ptr<RocksStore>> load_stopped_node(const std::string& data_dir, State& state) {
  const std::string directory = data_dir + "/store";
  auto store = check_no_links(directory).and_then([&] { return open_existing_store(directory); });
  if (!store)
    return failure(store.error().text + " If the broker is running, omit --data-dir.",
                   store.error().cause);
  RecoverOptions recover_options;
  recover_options.message_cache_bytes = 0;
  recover_options.checks_invariants = false;
  const Recovery recovery = recover(**store, state, recover_options);
  TRY(repairable, check_repairable(recovery));
  if (!recovery.damage.empty())
    return failure("A part of the data cannot be read:\n" + report_of(recovery),
                   Error::Cause::damage);
  return store;
}

Result<std::vector<std::string>> harm_of_edits(const std::vector<ItemEdit>& edits,
                                               const ConfigHistory& history, const State& state) {
  TRY(items, history.contents(*history.newest()));
  Config before;
  Config after;
  FileContents unused;
  TRY(applied_before, apply_items(*items, before, unused));
  for (const ItemEdit& edit : edits) (*items)[edit.name] = edit.content;
  const ItemContent text = (*items)[std::string(kBridgesItem)];
  TRY(applied_after, apply_items(*items, after, unused));
  const TRY(bridges, parse_bridges(text ? *text : "", "bridges", after.cluster_id));
  return ChangeHarm(before, after, *bridges).count_all(state);
}

// Shows the changes, and writes the RollbackRequest. Returns the rows that remain to be printed.
Result<std::vector<Json>> request_rollback(const Request& request, const std::string& data_dir,
                                           const ConfigHistory& history, const State& state) {
  const Json& arguments = request.arguments;
  if (arguments.value("if_version", history.number()) != history.number())
    return failure("Nothing was changed: the newest version here is {}.", history.number());
  RollbackRequest rollback{arguments.value("version", std::uint64_t{0}), rollback_stamp(history),
                           false, text_of(arguments, "author")};
  const TRY(edits, rollback_edits(rollback, history));
  const TRY(harm, harm_of_edits(*edits, history, state));
  std::vector<Json> rows;
  for (const ItemEdit& edit : *edits) {
    const ItemDiff diff = diff_of(edit.name, history.content(edit.name), edit.content);
    rows.push_back({{"change", diff.summary}});
    for (const std::string& line : diff.lines) rows.push_back({{"change", "  " + line}});
  }
  for (const std::string& sentence : *harm) rows.push_back({{"change", harm_line(sentence)}});
  if (arguments.value("dry_run", false)) return rows;
  if (is_interactive() && !request.json && !arguments.value("force", false) && !rows.empty()) {
    print_rows(request, std::exchange(rows, {}));
    if (!user_confirms("Apply these changes?")) return failure("Nothing was changed.");
  } else if (auto confirmed = check_confirmed(*harm, arguments); !confirmed) {
    return tl::unexpected(std::move(confirmed.error()));
  }
  rollback.force = !harm->empty();
  rows.push_back(
      {{"change", fmt::format("version {} will be restored when this node starts, unless the pair "
                              "has changed its configuration since version {}",
                              rollback.version, history.number())}});
  return replace_file(data_dir + kRollbackFile, encode_rollback(rollback)).map([&] {
    return rows;
  });
}

}  // namespace

int run_offline_store(const Request& request) {
  // RocksDB writes to a store when it opens it.
  const OwnedPath store(text_of(request.arguments, "data_dir") + "/store");
  const std::string directory = store.for_owner();
  become(store.owner());
  const bool verifies = request.command->name == "store verify";
  const auto report = check_no_links(directory).and_then(
      [&] { return verifies ? verify(directory, late_progress()) : show_store(directory); });
  if (!report)
    return print_error(store.with_original_path(with_repair_advice(report.error()).text));
  print_record(request, report->record);
  for (const std::string& finding : report->findings)
    print_error(store.with_original_path(finding));
  return report->findings.empty() ? kExitOk : kExitFailure;
}

int run_offline_config(const Request& request) {
  const OwnedPath data_dir(text_of(request.arguments, "data_dir"));
  const std::string path = data_dir.for_owner();
  become(data_dir.owner());
  State state;
  const auto store = load_stopped_node(path, state);
  if (!store)
    return print_error(data_dir.with_original_path(with_repair_advice(store.error()).text));
  const ConfigHistory history(state.config().snapshot());
  if (request.command->name == "config history")
    return print_rows(request, list_versions(history, request.arguments));
  const auto rows = request_rollback(request, path, history, state);
  return rows ? print_rows(request, rows)
              : print_error(data_dir.with_original_path(rows.error().text));
}

}  // namespace tandemq
