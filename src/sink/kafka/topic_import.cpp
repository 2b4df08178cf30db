#include "sink/kafka/topic_import.hpp"

#include "base/excerpt.hpp"
#include "base/fmt.hpp"
#include "base/text.hpp"
#include "sink/sink_link.hpp"
#include "sink/sink_process.hpp"

#include <atomic>
#include <chrono>
#include <map>
#include <utility>

#include <asio/post.hpp>

namespace tandemq::kafka {

struct TopicImport::Partition {
  std::int32_t number = 0;
  SinkSettings session;
  std::optional<SinkLink> link;
  std::optional<Importer> importer;  // Set while the link is connected and reading is possible.
  std::atomic<std::uint64_t> generation = 0;  // Changes when the pending jobs become obsolete.
  std::string blocker;  // Why there is no importer; empty for a passing state.
};

TopicImport::TopicImport(asio::io_context& io, const Settings& settings, const InRoute& route,
                         std::function<void(std::vector<Incident>&&)> changed)
    : io_(io), settings_(settings), route_(route), changed_(std::move(changed)), timer_(io, [this] {
        advance_all();
      }) {
  worker_.start("consumer");
}

TopicImport::~TopicImport() = default;

void TopicImport::start(const std::string& group) {
  group_ = group;
  update_partitions();
}

void TopicImport::stop() {
  group_.clear();
  first_partitions_.reset();
  update_partitions();
  discard_consumer();
}

void TopicImport::set_partition_count(std::int32_t count) {
  was_missing_ = was_missing_ || count == 0;
  if (std::exchange(partition_count_, count) != count) update_partitions();
}

void TopicImport::update_partitions() {
  while (std::ssize(partitions_) < partition_count_) {
    Partition& added = *partitions_.emplace_back(std::make_unique<Partition>());
    added.number = static_cast<std::int32_t>(partitions_.size() - 1);
    added.session = settings_.session;
    added.session.client_id += fmt::format("/{}/{}", route_.topic, added.number);
    added.session.topics.clear();
    const auto on_acks = [this, &added](const std::vector<mqtt::Ack>& acks) {
      if (!added.importer) return;
      const Instant now = steady_now();
      for (const mqtt::Ack& ack : acks) added.importer->on_ack(ack, now);
      advance(added);
    };
    added.link.emplace(io_, added.session,
                       SinkLink::Callbacks{.changed = [this, &added] { on_link_changed(added); },
                                           .acks = on_acks});
  }
  for (const auto& partition : partitions_) {
    if (!group_.empty() && partition->number < partition_count_) {
      partition->link->start();
    } else {
      partition->link->stop();
      stop_partition(*partition);
    }
  }
}

void TopicImport::stop_partition(Partition& partition) {
  if (partition.importer) published_before_ += partition.importer->published_count();
  partition.importer.reset();
  partition.blocker.clear();
  ++partition.generation;
  if (consumer_) consumer_->stop(partition.number);
}

// Destroying a consumer may block, so the worker drops the last reference.
void TopicImport::discard_consumer() {
  worker_.post([last = std::exchange(consumer_, nullptr)] {});
}

void TopicImport::on_link_changed(Partition& partition) {
  stop_partition(partition);
  if (!partition.link->connected())
    partition.blocker = fmt::format("the session {} is not connected: {}",
                                    partition.session.client_id, partition.link->last_error());
  advance(partition);
}

// Creates the importer of a connected partition, if it can begin.
void TopicImport::begin(Partition& partition) {
  const SinkWelcome& welcome = partition.link->welcome();
  const auto position = welcome.position ? parse_position(*welcome.position) : std::nullopt;
  if (welcome.qos_max < 2) {
    partition.blocker = "the broker's listener does not allow QoS 2 (mqtt.max_qos)";
  } else if (welcome.position && !position) {
    partition.blocker = fmt::format(
        "the position {} is not valid; stop tandemq-kafka, and run \"tandemqctl retained delete "
        "'{}'\" to begin again at in.start",
        quote(excerpt(*welcome.position, 100)), partition.session.client_id);
  } else if (position || partition.number == 0 || first_partitions_) {
    Importer::Start start;
    start.first_partitions = first_partitions_.value_or(was_missing_ ? 0 : partition_count_);
    start.from_earliest = settings_.from_earliest || partition.number >= start.first_partitions;
    start.now_ms = to_instant(std::chrono::system_clock::now()).ms;
    partition.importer.emplace(route_, partition.number, welcome, position, start);
  }
}

void TopicImport::advance_all() {
  for (const auto& partition : partitions_) advance(*partition);
}

void TopicImport::advance(Partition& partition) {
  if (!partition.importer && partition.link->connected()) begin(partition);
  if (!partition.importer) return;
  Importer& importer = *partition.importer;
  const Instant now = steady_now();
  while (importer.wants_records() && consumer_ && consumer_->is_started(partition.number)) {
    auto event = consumer_->next(partition.number);
    if (!event) break;
    if (auto* const record = std::get_if<Record>(&*event)) importer.on_record(std::move(*record));
    if (const auto* const end = std::get_if<Consumer::End>(&*event)) importer.on_end(end->offset);
    if (auto* const failed = std::get_if<Consumer::Failed>(&*event))
      importer.on_error(std::move(failed->text), now);
  }
  Importer::Actions actions = importer.poll(now);
  if (!actions.incidents.empty()) changed_(std::move(actions.incidents));
  partition.link->send(actions.packets);
  if (actions.locate) locate(partition, actions.locate_time_ms);
  if (actions.read_from) {
    if (auto started = consumer_->start(partition.number, *actions.read_from); !started)
      importer.on_error(std::move(started.error().text), now);
  }
  timer_.wake_at(actions.wake_at);
  if (partition.number == 0 && !first_partitions_ && importer.stored()) {
    first_partitions_ = importer.stored()->first_partitions;
    timer_.wake_at(now);
  }
}

void TopicImport::locate(Partition& partition, std::optional<std::int64_t> time_ms) {
  if (!consumer_) {
    const auto wake = [this] { asio::post(io_, [this] { advance_all(); }); };
    auto created = Consumer::create(settings_, {route_.topic, partition_count_, group_, wake});
    if (!created) return partition.importer->on_error(created.error().text, steady_now());
    consumer_ = std::move(*created);
  }
  consumer_->stop(partition.number);
  worker_.post(
      [this, &partition, time_ms, consumer = consumer_, asked = partition.generation.load()] {
        if (asked != partition.generation) return;  // Each attempt may take seconds.
        // librdkafka would learn of a new partition only at its next refresh.
        const auto topics = consumer->client().describe();
        auto bounds = topics ? consumer->client().bounds(route_.topic, partition.number, time_ms)
                             : tl::unexpected(topics.error());
        asio::post(io_, [this, &partition, asked, bounds = std::move(bounds)] {
          if (asked != partition.generation) return;
          if (bounds) partition.importer->on_located(*bounds);
          if (!bounds) partition.importer->on_error(bounds.error().text, steady_now());
          advance(partition);
        });
      });
}

// Asks the leader of each partition that is being read for its offsets. Without a leader, or with
// one that cannot be reached, librdkafka retries silently, and the partition would just look idle.
void TopicImport::check_leaders() {
  std::vector<std::pair<Partition*, std::uint64_t>> reading;
  for (const auto& partition : partitions_)
    if (consumer_->is_started(partition->number))
      reading.emplace_back(partition.get(), partition->generation.load());
  worker_.post([this, reading, consumer = consumer_] {
    for (const auto& one : reading) {
      if (one.second != one.first->generation) continue;
      const auto bounds = consumer->client().bounds(route_.topic, one.first->number);
      if (bounds) continue;
      asio::post(io_, [this, one, error = bounds.error().text] {
        if (one.second != one.first->generation) return;
        interrupt(*one.first, error);
        advance(*one.first);
      });
      break;  // Each failure takes seconds, and the next check finds the others.
    }
    asio::post(io_, [this] { is_checking_ = false; });
  });
}

// Stops reading the partition. Its importer reports the error, and then locates it again.
void TopicImport::interrupt(Partition& partition, const std::string& error) {
  ++partition.generation;
  consumer_->stop(partition.number);
  if (partition.importer) partition.importer->on_error(error, steady_now());
}

// After a failed login, a new consumer reads the password and the certificates again.
void TopicImport::tick() {
  constexpr std::uint32_t kCommitInterval = 2;   // In ticks.
  constexpr std::uint32_t kLeaderInterval = 30;  // In ticks.
  if (const std::string error = consumer_ ? consumer_->client().login_error() : ""; error != "") {
    for (const auto& partition : partitions_) interrupt(*partition, error);
    discard_consumer();
  }
  advance_all();
  if (consumer_ && ++ticks_ % kCommitInterval == 0) commit_offsets();
  if (consumer_ && ticks_ % kLeaderInterval == 0 && !std::exchange(is_checking_, true))
    check_leaders();
}

void TopicImport::commit_offsets() {
  std::map<std::int32_t, std::int64_t> offsets;
  for (const auto& partition : partitions_)
    if (partition->importer && partition->importer->stored())
      offsets[partition->number] = partition->importer->stored()->to;
  const auto committed = consumer_->commit(offsets);
  if (!committed && !std::exchange(has_commit_failed_, true))
    sink_warn(
        fmt::format("The consumer group {} may not show the lag of {} ({}). This does not "
                    "affect any record.",
                    quote(group_), quote(route_.topic), committed.error().text));
}

std::string TopicImport::problem() const {
  for (const auto& partition : partitions_) {
    const std::string& text =
        partition->importer ? partition->importer->problem() : partition->blocker;
    if (!text.empty()) return text;
  }
  return {};
}

std::uint64_t TopicImport::published_count() const {
  std::uint64_t count = published_before_;
  for (const auto& partition : partitions_)
    if (partition->importer) count += partition->importer->published_count();
  return count;
}

}  // namespace tandemq::kafka
