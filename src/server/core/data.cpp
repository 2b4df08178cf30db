#include "server/core/data.hpp"

#include "access/lines.hpp"
#include "base/fmt.hpp"
#include "base/os/files.hpp"
#include "config/buffer_sizes.hpp"
#include "config/files.hpp"
#include "server/core/memory_guard.hpp"
#include "storage/recovery/quarantine.hpp"
#include "storage/recovery/recover.hpp"
#include "storage/recovery/restore.hpp"
#include "storage/recovery/verify.hpp"
#include "storage/store/read_failure.hpp"
#include "storage/store/rocks_store.hpp"

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <optional>
#include <system_error>
#include <utility>
#include <vector>

namespace tandemq {
namespace {

namespace fs = std::filesystem;

// Holds the damaged store and damage.jsonl until a full sync has replaced the data.
constexpr const char* kDamaged = "/store.damaged";
// Holds them afterwards. Each automatic repair overwrites the previous one's.
constexpr const char* kRefilled = "/quarantine/refilled";
// A repair holds all messages in memory. Larger tables are repaired only if the operator asks.
constexpr std::uint64_t kAutoRepairBytesMax = 256U << 20U;
// Reading this much takes a few hundredths of a second, and covers all messages of most plants.
constexpr std::uint64_t kVerifiedBytes = 16U << 20U;

std::string new_quarantine(const std::string& data_dir) {
  return fmt::format("{}/quarantine/{}", data_dir, to_instant(std::chrono::system_clock::now()).ms);
}

Result<void> move_directory(const std::string& from, const std::string& to) {
  std::error_code error;
  fs::remove_all(to, error);
  if (!error) fs::create_directories(fs::path(to).parent_path(), error);
  if (!error) fs::rename(from, to, error);
  if (error) return failure("{} cannot be moved to {}: {}", from, to, error.message());
  return sync_directory(fs::path(to).parent_path());
}

// If the repaired store is damaged in turn, the original one stays where it is.
std::string aside_for(const Config& config) {
  if (!has_remote_node(config)) return new_quarantine(config.data_dir);
  const bool is_taken = !is_missing(fmt::format("{}{}/store", config.data_dir, kDamaged));
  return config.data_dir + (is_taken ? kRefilled : kDamaged);
}

// Recovery reads only the end of the log, but the scrub reports damage in all of it.
Result<void> read_whole_log(const Store& store) {
  return store.read(store.first_lsn(), [](Lsn, ByteView) { return true; });
}

class Opener {
 public:
  Opener(const Config& config, Logger& log, const std::function<void(const std::string&)>& progress)
      : config_(config), log_(log), progress_(progress) {}

  enum class Reading : std::uint8_t {
    quick,     // Leaves unread the messages that the State does not need.
    thorough,  // Reads all rows, because damage is suspected.
    tolerant,  // Also sets damage aside.
  };

  Result<Data> open(Reading reading) {
    const bool tolerant = reading == Reading::tolerant;
    RocksOptions options = options_of("store");
    if (tolerant)
      options.skipped = [this](const std::string& message) {
        skipped_.push_back({"store", message, {}});
      };
    TRY(store, RocksStore::open(std::move(options)));
    if (const std::uint64_t torn = (*store)->torn_bytes(); torn > 0)
      log_.warn("recovery: cut {} bytes of an interrupted write off the log after record {}", torn,
                (*store)->last_lsn());
    Data data;
    set_store(data, std::move(*store));
    data.state = std::make_unique<State>();
    const auto begin = std::chrono::steady_clock::now();
    RecoverOptions recover_options;
    recover_options.message_cache_bytes = tolerant ? UINT64_MAX : buffers_.bodies_bytes;
    // A dropped message becomes a dead letter only if its body is in memory.
    recover_options.fills_cache = tolerant || !config_.mqtt.dead_letter_topic.empty();
    recover_options.checks_invariants = tolerant;
    if (reading == Reading::quick) recover_options.verified_bytes = kVerifiedBytes;
    recover_options.progress = [this](const std::string& text) { report_progress(text); };
    Recovery recovery = recover(*data.store, *data.state, recover_options);
    TRY(checked, check_repairable(recovery));
    if (tolerant && recovery.damage.empty() && skipped_.empty())
      static_cast<void>(read_whole_log(*data.store));  // Damage goes to `skipped_`.
    recovery.damage.insert(recovery.damage.begin(), skipped_.begin(), skipped_.end());
    data.position = recovery.position;
    data.tables_at = recovery.tables_at;
    // A bug would affect both nodes, so neither may replace its store.
    if (!recovery.broken.empty() && recovery.damage.empty())
      return failure("the data are inconsistent, although all checksums match:\n" +
                     report_of(recovery));
    if (!recovery.broken.empty())
      return failure("the data are damaged:\n" + report_of(recovery), Error::Cause::damage);
    if (!recovery.damage.empty()) {
      if (!tolerant)
        return failure("a part of the data cannot be read:\n" + report_of(recovery),
                       Error::Cause::damage);
      TRY(replaced, set_aside(data, recovery));
    } else if (tolerant) {
      // A running node must not skip damage, and `options.skipped` does not outlive this object.
      data.store.reset();
      TRY(strict, RocksStore::open(options_of("store")));
      set_store(data, std::move(*strict));
    }
    log_outcome(recovery, *data.state, std::chrono::steady_clock::now() - begin);
    return data;
  }

 private:
  [[nodiscard]] std::string directory(const std::string& name) const {
    return fmt::format("{}/{}", config_.data_dir, name);
  }

  // Only whole WAL segments are deleted, so a small log needs small segments.
  [[nodiscard]] RocksOptions options_of(const std::string& name) const {
    RocksOptions options;
    options.directory = directory(name);
    options.cache_bytes = buffers_.cache_bytes;
    options.memtable_bytes = buffers_.memtable_bytes;
    options.wal_segment_bytes = std::min(config_.store.log_keep_bytes, options.wal_segment_bytes);
    return options;
  }

  static void set_store(Data& data, std::unique_ptr<RocksStore> store) {
    data.on_disk = store.get();
    data.store = std::move(store);
  }

  // Moves the damaged store to quarantine unchanged, and writes a new one from the recovered State.
  Result<void> set_aside(Data& data, const Recovery& recovery) {
    const std::string aside = aside_for(config_);
    const std::string fresh_directory = directory("store.new");
    std::error_code error;
    fs::remove_all(aside, error);
    if (!error) fs::create_directories(aside, error);
    if (!error) fs::remove_all(fresh_directory, error);
    if (error) return failure("{} cannot be prepared: {}", aside, error.message());
    if (auto kept = write_quarantine(aside + "/damage.jsonl", recovery.damage); !kept) return kept;
    log_.warn("damage was set aside in {}", aside);
    const std::string report = report_of(recovery);
    for (LinesView lines(report); lines.next();) log_.warn("{}", lines.line());
    data.missing =
        fmt::format("{}: {}", recovery.damage.front().where, recovery.damage.front().what);
    if (has_remote_node(config_)) data.state->forget_terms();
    {
      TRY(fresh, RocksStore::open(options_of("store.new")));
      write_full_state(**fresh, *data.state, recovery.position);
    }
    data.store.reset();
    fs::rename(directory("store"), aside + "/store", error);
    if (!error) fs::rename(fresh_directory, directory("store"), error);
    if (error) return failure("the repaired store cannot be put in place: " + error.message());
    TRY(opened, RocksStore::open(options_of("store")));
    set_store(data, std::move(*opened));
    data.tables_at = recovery.position.lsn;
    data.state->keep_bodies_within(buffers_.bodies_bytes);
    return {};
  }

  void report_progress(const std::string& text) {
    log_.info("recovery: {}", text);
    progress_("recovery: " + text);
  }

  void log_outcome(const Recovery& recovery, const State& state,
                   std::chrono::steady_clock::duration took) {
    const auto ms = std::chrono::duration_cast<Milliseconds>(took).count();
    log_.info(
        "recovered {} sessions, {} messages, {} retained topics at log position {} in {} ms: {} "
        "rows, {} records replayed",
        state.session_count(), state.message_count(), state.retained_topics().size(),
        recovery.position.lsn, ms, recovery.rows, recovery.records);
  }

  const Config& config_;
  const BufferSizes buffers_ = buffer_sizes(with_memory_limit(config_).memory, config_.store);
  Logger& log_;
  const std::function<void(const std::string&)>& progress_;
  std::vector<Damage> skipped_;
};

Opener::Reading first_reading(const NodeState& node, bool tolerant) {
  const bool is_suspect = tolerant || node.damage == NodeState::Damage::found;
  return is_suspect ? Opener::Reading::thorough : Opener::Reading::quick;
}

// Completes set_aside() if the process died between its two renames. The new store is complete
// then.
void finish_set_aside(const std::string& data_dir) {
  std::error_code error;
  const std::string store = data_dir + "/store";
  if (fs::exists(store, error) || !fs::exists(data_dir + "/store.new", error)) return;
  fs::rename(data_dir + "/store.new", store, error);
}

// Replaces the store with a received snapshot. The old store is kept until this node is in sync.
// Steps that were completed before a crash are skipped.
Result<void> put_snapshot_in_place(const std::string& data_dir, NodeState& node) {
  if (node.sync == NodeState::Sync::none || node.sync == NodeState::Sync::installed) return {};
  const std::string store = data_dir + "/store";
  const std::string snapshot = store + ".image";
  std::error_code error;
  if (node.sync == NodeState::Sync::receiving) {
    fs::remove_all(snapshot, error);
    node.sync = NodeState::Sync::none;
  } else {
    if (fs::exists(snapshot, error) && fs::exists(store, error)) {
      fs::remove_all(store + ".old", error);
      if (!error) fs::rename(store, store + ".old", error);
    }
    if (!error && fs::exists(snapshot, error)) fs::rename(snapshot, store, error);
    mark_installed(node);
  }
  if (error)
    return failure("the snapshot of a full sync in {} cannot be put in the place of {}: {}",
                   snapshot, store, error.message());
  if (auto synced = sync_directory(data_dir); !synced) return synced;
  return write_node_state(data_dir, node);
}

bool belongs_to(const NodeState& state, const Config& config) {
  return state.cluster == config.cluster_id && state.node == config.node_id;
}

// Returns true if the data can be deleted without losing anything.
bool is_unused(const Config& config, const NodeState& state, Logger& log,
               const std::function<void(const std::string&)>& progress) {
  const bool was_alone = state.role == NodeState::Role::solo || state.term_seen == Term{};
  if (!was_alone || state.outdated || state.sync != NodeState::Sync::none) return false;
  const auto data = Opener(config, log, progress).open(Opener::Reading::quick);
  return data && data->state->session_count() == 0 && data->state->message_count() == 0;
}

// Takes over another node's unused data.dir. The log is deleted too, because its terms name that
// node.
Result<NodeState> adopt_unused(const Config& config, const NodeState& old, Logger& log) {
  log.warn(
      "data.dir = {} belonged to node.id = {} of cluster.id = {} and is empty: now {} of {} uses "
      "it",
      config.data_dir, old.node, old.cluster, config.node_id, config.cluster_id);
  std::error_code error;
  fs::remove_all(config.data_dir + "/store", error);
  if (error) return failure("{}/store cannot be removed: {}", config.data_dir, error.message());
  NodeState fresh;
  fresh.cluster = config.cluster_id;
  fresh.node = config.node_id;
  TRY(written, write_node_state(config.data_dir, fresh));
  return fresh;
}

// Must precede any repair, after which the store would look intact.
Result<NodeState> note_incomplete(const Config& config, NodeState node, Logger& log) {
  log.error(
      "the data of this node are incomplete: it does not become primary, and gets a full sync from "
      "the other node");
  node = LogRescue(log_in(config.data_dir + "/store")).mark_incomplete(std::move(node));
  TRY(written, write_node_state(config.data_dir, node));
  return node;
}

// Loads this node's identity. The data of another node or cluster are not touched.
Result<NodeState> open_node_state(const Config& config, bool is_member, Logger& log,
                                  const std::function<void(const std::string&)>& progress) {
  auto found = read_node_state(config.data_dir);
  if (!found && has_remote_node(config) && is_node_state_damaged(config.data_dir)) {
    log.error("{}/node.state is damaged", config.data_dir);
    // This node may have led alone.
    return note_incomplete(config, {config.cluster_id, config.node_id, {}, NodeState::Role::solo},
                           log);
  }
  if (!found) return tl::unexpected(found.error());
  if (!*found) {
    NodeState fresh;
    fresh.cluster = config.cluster_id;
    fresh.node = config.node_id;
    // A store without node.state is complete if it comes from a single broker.
    std::error_code error;
    if (fs::exists(config.data_dir + "/store", error) && !is_member)
      fresh.role = NodeState::Role::solo;
    return fresh;
  }
  NodeState state = std::move(**found);
  if (!belongs_to(state, config)) {
    if (is_unused(config, state, log, progress)) return adopt_unused(config, state, log);
    return failure(
        "data.dir = {} belongs to node.id = {} of cluster.id = {}, not to {} of {}; choose the "
        "data.dir of this node, or, if it has been renamed, remove node.state there",
        config.data_dir, state.node, state.cluster, config.node_id, config.cluster_id);
  }
  TRY(placed, put_snapshot_in_place(config.data_dir, state));
  return state;
}

// A node creates its store before it sees a term.
bool has_lost_store(const Config& config, const NodeState& node) {
  const std::string store = config.data_dir + "/store";
  std::error_code error;
  return node.term_seen != Term{} && (is_missing(store) || fs::is_empty(store, error));
}

Result<Data> open_single(const Config& config, const NodeState& node, bool tolerant, Logger& log,
                         const std::function<void(const std::string&)>& progress) {
  const bool is_incomplete = node.damage == NodeState::Damage::incomplete;
  if (is_incomplete && !tolerant)
    return tl::unexpected(with_repair_advice(
        {"the data were damaged, and no other node has replaced them", Error::Cause::damage}));
  const bool is_lost = has_lost_store(config, node);
  if (is_lost) log.error("{}/store is missing: this node begins without data", config.data_dir);
  auto data = Opener(config, log, progress).open(first_reading(node, tolerant));
  if (data && (is_lost || is_incomplete))
    data->missing = is_lost ? "the whole store" : "see data.dir/store.damaged";
  if (data && tolerant) {
    if (const auto read = read_whole_log(*data->store); !read) data = tl::unexpected(read.error());
  }
  if (data) return data;
  if (!tolerant) return tl::unexpected(with_repair_advice(data.error()));
  log.warn("{}", data.error().text);
  return Opener(config, log, progress).open(Opener::Reading::tolerant);
}

// Opens a store with the readable data, for 'promote --force'. If that fails, opens an empty one.
Result<Data> replace_damaged(const Config& config, bool tolerant, Logger& log,
                             const std::function<void(const std::string&)>& progress) {
  const std::string store = config.data_dir + "/store";
  if (!is_missing(store)) {
    if (tolerant || directory_bytes(store, ".sst") <= kAutoRepairBytesMax) {
      auto repaired = Opener(config, log, progress).open(Opener::Reading::tolerant);
      if (repaired) return repaired;
      log.warn("the store cannot be repaired: {}", repaired.error().text);
      std::error_code ignored;
      if (!is_missing(store)) fs::remove_all(store + ".new", ignored);
    }
    const std::string aside = aside_for(config);
    TRY(moved, move_directory(store, aside + "/store"));
    log.warn("the whole store was set aside in {}", aside);
  }
  auto data = Opener(config, log, progress).open(Opener::Reading::quick);
  if (data) data->missing = "the whole store";
  return data;
}

// Moves a damaged store to quarantine once it is no longer needed. After a full sync it holds
// nothing that the other node lacks.
Result<void> retire_damaged(const std::string& data_dir, const NodeState& node) {
  if (node.damage == NodeState::Damage::incomplete || is_missing(data_dir + kDamaged)) return {};
  const bool is_refilled = node.damage == NodeState::Damage::refilled;
  return move_directory(data_dir + kDamaged,
                        is_refilled ? data_dir + kRefilled : new_quarantine(data_dir));
}

Result<Data> open_linked(const Config& config, NodeState& node, bool tolerant, Logger& log,
                         const std::function<void(const std::string&)>& progress) {
  Result<Data> data = failure(config.data_dir + "/store is missing", Error::Cause::damage);
  if (!has_lost_store(config, node))
    data = Opener(config, log, progress).open(first_reading(node, tolerant));
  if (!data) {
    if (data.error().cause != Error::Cause::damage) return data;
    for (LinesView lines(data.error().text); lines.next();) log.error("{}", lines.line());
    TRY(noted, note_incomplete(config, node, log));
    node = std::move(*noted);
    data = replace_damaged(config, tolerant, log, progress);
    if (!data) return data;
  }
  if (node.damage == NodeState::Damage::found && is_restored(config.data_dir)) {
    node.damage = NodeState::Damage::none;  // The backup has replaced the damaged store.
    TRY(written, write_node_state(config.data_dir, node));
  }
  if (node.damage == NodeState::Damage::found)
    data->store->damage().report("damage was found before the last start; see the log");
  if (node.damage != NodeState::Damage::incomplete) return data;
  const std::string damaged = fmt::format("{}{}/store", config.data_dir, kDamaged);
  const bool is_aside = !is_missing(damaged);
  if (is_aside && data->missing.empty()) data->missing = "see data.dir/store.damaged";
  data->rescue = std::make_unique<LogRescue>(is_aside ? log_in(damaged) : log_of(*data->store));
  return data;
}

// Returns nothing, and closes the store, if the data must be loaded again.
std::optional<Data> reuse(Data previous, const NodeState& node, Logger& log) {
  if (!previous.is_reusable || node.damage != NodeState::Damage::none) return std::nullopt;
  const Lsn tables_at = tables_at_of(*previous.store);
  if (previous.store->damage().found()) return std::nullopt;
  log.info("the data stay in memory, at log position {}", previous.position.lsn);
  return Data{std::move(previous.store), previous.on_disk, std::move(previous.state),
              previous.position,         tables_at,        node};
}

}  // namespace

std::string stored_node_id(const std::string& data_dir) {
  const auto found = read_node_state(data_dir);
  return found && *found ? (*found)->node : std::string();
}

void set_default_node_id(Config& config) {
  if (config.node_id.empty()) config.node_id = stored_node_id(config.data_dir);
  if (config.node_id.empty()) config.node_id = node_id_of_host();
}

Result<Data> open_data(const Config& config, bool repair, Logger& log,
                       const std::function<void(const std::string&)>& progress, bool is_member,
                       Data previous) {
  TRY(node, open_node_state(config, is_member, log, progress));
  finish_set_aside(config.data_dir);
  TRY(retired, retire_damaged(config.data_dir, *node));
  if (auto reused = reuse(std::move(previous), *node, log)) return std::move(*reused);
  const bool tolerant = repair || config.store.on_damage == "quarantine";
  auto data = has_remote_node(config) ? open_linked(config, *node, tolerant, log, progress)
                                      : open_single(config, *node, tolerant, log, progress);
  if (!data) return data;
  data->node = std::move(*node);
  data->restored = is_restored(config.data_dir);
  return data;
}

Result<std::string> quarantine_damaged_store(const Data& data, const std::string& data_dir) {
  const std::string aside = new_quarantine(data_dir);
  const bool is_aside = !is_missing(data_dir + kDamaged);
  Result<void> kept =
      is_aside ? move_directory(data_dir + kDamaged, aside) : make_private_directory(aside);
  if (kept && !is_aside) kept = data.on_disk->checkpoint(aside + "/store");
  if (kept) return aside;
  std::error_code ignored;  // Each failed attempt would leave an empty directory.
  fs::remove(aside, ignored);
  return tl::unexpected(kept.error());
}

Result<void> end_restore(Data& data, const std::string& directory) {
  if (!data.restored) return {};
  auto done = clear_restored_mark(directory);
  if (done) data.restored = false;
  return done;
}

}  // namespace tandemq
