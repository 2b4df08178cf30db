#include "cli/data/offline_broker.hpp"

#include "base/os/files.hpp"
#include "broker/clients/ending.hpp"
#include "config/files.hpp"
#include "failover/eligibility.hpp"
#include "failover/membership.hpp"
#include "replication/node_state.hpp"
#include "storage/recovery/recover.hpp"
#include "storage/recovery/restore.hpp"
#include "storage/store/read_failure.hpp"

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <system_error>
#include <utility>

namespace tandemq {
namespace {

namespace fs = std::filesystem;

// Returns node.state. Fails for a node of a pair, whose data must not change while it is stopped,
// and for a restored one.
Result<NodeState> lone_node_state(const std::string& data_dir) {
  TRY(found, read_node_state(data_dir));
  NodeState node = std::move(*found).value_or(NodeState{});
  const bool is_new = node.node.empty();
  const bool is_lone = node.role == NodeState::Role::solo && node.sync == NodeState::Sync::none &&
                       node.damage != NodeState::Damage::incomplete;
  if ((!is_new && !is_lone) || is_member(data_dir) || is_restored(data_dir))
    return failure(
        "The data in {} belong to a pair, or come from a backup. Start the broker and run this "
        "command again: then both nodes get the data.",
        data_dir);
  return node;
}

// Disables the cache of message bodies, because no client will read them here.
Config without_bodies(Config config) {
  config.memory.message_cache_bytes = 0;
  return config;
}

}  // namespace

OfflineBroker::OfflineBroker(const Config& config)
    : config_(without_bodies(config)),
      owner_(owner_of(config.data_dir)),
      store_directory_(config.data_dir + "/store"),
      copy_directory_(config.data_dir + "/import.tmp") {}

OfflineBroker::~OfflineBroker() {
  const ActingAs acting(owner_);
  primary_.reset();
  store_.reset();
  std::error_code ignored;
  fs::remove_all(copy_directory_, ignored);
}

Result<std::unique_ptr<OfflineBroker>> OfflineBroker::open(const Config& config) {
  const ActingAs acting(owner_of(config.data_dir));
  std::error_code error;
  fs::create_directories(config.data_dir, error);
  if (error) return failure("{} cannot be made: {}.", config.data_dir, error.message());
  const TRY(node, lone_node_state(config.data_dir));
  std::unique_ptr<OfflineBroker> broker(new OfflineBroker(config));
  broker->log_ahead_ = node->log_ahead;
  TRY(copied, broker->copy_store());
  TRY(recovered, broker->recover_copy(node->term_seen).map_error(with_repair_advice));
  return broker;
}

Result<void> OfflineBroker::copy_store() const {
  std::error_code error;
  fs::remove_all(copy_directory_, error);  // An interrupted import may have left it.
  if (error) return failure("{} cannot be removed: {}.", copy_directory_, error.message());
  if (!fs::exists(store_directory_, error)) return {};
  RocksOptions options;
  options.directory = store_directory_;
  const auto store = RocksStore::open(std::move(options));
  if (!store)
    return failure(
        "The store cannot be opened. If a broker is starting, run this command again "
        "when it serves clients. " +
        with_repair_advice(store.error()).text);
  return (*store)->checkpoint(copy_directory_);
}

Result<void> OfflineBroker::recover_copy(Term term_seen) {
  RocksOptions options;
  options.directory = copy_directory_;
  TRY(store, RocksStore::open(std::move(options)));
  store_ = std::move(*store);
  RecoverOptions recover_options;
  recover_options.message_cache_bytes = config_.memory.message_cache_bytes;
  const Recovery recovery = recover(*store_, state_, recover_options);
  TRY(repairable, check_repairable(recovery));
  if (!recovery.damage.empty() || !recovery.broken.empty())
    return failure("A part of the data cannot be read:\n" + report_of(recovery),
                   recovery.damage.empty() ? Error::Cause::other : Error::Cause::damage);
  const std::string node = config_.node_id.empty() ? node_id_of_host() : config_.node_id;
  const Term term =
      failover::next_term(std::max(term_seen, recovery.position.term), term_number_of(node), false);
  primary_ = std::make_unique<Primary>(state_, config_, std::make_shared<const Access>(Policy{}),
                                       term, recovery.position, recovery.tables_at);
  primary_->start(now());
  commit();
  return {};
}

Instant OfflineBroker::now() const {
  return to_instant(std::chrono::system_clock::now()) + log_ahead_;
}

void OfflineBroker::commit() {
  if (const auto record = primary_->seal(now())) store_->append({&*record, 1});
  primary_->committed(primary_->position().lsn);
  primary_->take_outputs();
  const auto changes = primary_->take_tables();
  if (!changes) return;
  store_->write_tables(*changes);
  primary_->tables_written();
}

Result<Json> OfflineBroker::import_lines(const Json& arguments) {
  const ActingAs acting(owner_);
  const TRY(page, parse_import_page(arguments, log_ahead_));
  std::error_code error;
  const auto space = fs::space(config_.data_dir, error);
  primary_->broker().set_disk_low(!error && space.available < config_.store.low_bytes);
  Step step(primary_->broker().context(), now(), primary_->effects());
  auto response = imports_.apply(step, *page);
  commit();
  if (!response) return tl::unexpected(std::move(response.error()));
  return to_json(*page, std::move(*response));
}

std::size_t OfflineBroker::remove_imported(const ImportedDatabase& items) {
  const ActingAs acting(owner_);
  const Instant written_at = items.written_at + log_ahead_;
  std::size_t count = 0;
  const auto remove = [&](const auto& action) {
    Step step(primary_->broker().context(), now(), primary_->effects());
    action(step);
    if (++count % kImportPageLines == 0) commit();
  };
  for (const std::string& client : items.clients)
    if (const Session* session = state_.find_session(client);
        session != nullptr && session->opened_at == written_at)
      remove(
          [&](Step& step) { end_session_at_once(step, session->id, DropReason::session_ended); });
  for (const std::string& topic : items.topics)
    if (const MessageRef message = state_.find_retained(topic);
        message && message->published_at <= written_at)
      remove([&](Step& step) { step.apply(RetainedCleared{topic}); });
  commit();
  return count;
}

// If this process dies between the renames, the broker completes them when it starts.
Result<void> OfflineBroker::keep() {
  const ActingAs acting(owner_);
  store_->sync();
  primary_.reset();
  store_.reset();
  const std::string fresh = store_directory_ + ".new";
  const std::string old = copy_directory_ + ".old";
  std::error_code error;
  fs::rename(copy_directory_, fresh, error);
  if (!error && fs::exists(store_directory_)) fs::rename(store_directory_, old, error);
  if (!error) fs::rename(fresh, store_directory_, error);
  if (error) return failure("The store cannot be put in place: {}.", error.message());
  fs::remove_all(old, error);
  return sync_directory(config_.data_dir);
}

}  // namespace tandemq
