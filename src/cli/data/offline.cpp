#include "cli/data/offline.hpp"

#include "base/fmt.hpp"
#include "os/files.hpp"
#include "os/path_owner.hpp"
#include "recovery/recover.hpp"
#include "recovery/reports.hpp"

#include <filesystem>
#include <system_error>
#include <utility>

namespace tandemq {
namespace {

constexpr std::uint64_t kCountingCacheBytes = 16U << 20U;

Result<StoreReport> show_store(const std::string& directory) {
  RocksOptions options;
  options.directory = directory;
  options.create_if_missing = false;
  options.may_rebuild = false;
  const auto store = RocksStore::open(std::move(options));
  if (!store) return tl::unexpected(store.error());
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
  const auto verified = verify_directory(directory, progress);
  if (!verified) return tl::unexpected(verified.error());
  StoreReport report{to_json(*verified), {}};
  for (const Damage& damage : verified->damage)
    report.findings.push_back(fmt::format("damaged: {}: {}", damage.where, damage.what));
  for (const std::string& invariant : verified->broken)
    report.findings.push_back("broken invariant: " + invariant);
  return report;
}

}  // namespace

Result<StoreReport> inspect_store(const std::string& data_dir, bool verifies,
                                  const OnProgress& progress) {
  // RocksDB writes to a store when it opens it.
  const OwnedPath store(data_dir + "/store");
  const std::string directory = store.for_owner();
  become(store.owner());
  auto report = check_no_links(directory).and_then(
      [&] { return verifies ? verify(directory, progress) : show_store(directory); });
  if (!report) return failure(store.with_original_path(report.error().text));
  for (std::string& finding : report->findings) finding = store.with_original_path(finding);
  return report;
}

}  // namespace tandemq
