// TopicImport brings in the records of one `in` topic. Each partition has a connection to the
// broker and an Importer, whose decisions this class performs. They share a Consumer, whose
// blocking calls run on a thread of their own. Owned by the KafkaService, which outlives the event
// loop; used on the main thread.
#pragma once

#include "base/os/worker_thread.hpp"
#include "base/result.hpp"
#include "sink/kafka/importer.hpp"
#include "sink/kafka/incident.hpp"
#include "sink/kafka/kafka_settings.hpp"
#include "sink/kafka/rdkafka_consumer.hpp"
#include "sink/kafka/wake_timer.hpp"

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <asio/io_context.hpp>

namespace tandemq::kafka {

class TopicImport {
 public:
  // `changed` is called with new incidents.
  TopicImport(asio::io_context& io, const Settings& settings, const InRoute& route,
              std::function<void(std::vector<Incident>&&)> changed);
  ~TopicImport();

  // Reads while the sink has its main session. `group` is the consumer group that shows the lag.
  void start(const std::string& group);
  void stop();
  // Receives the number of partitions from each probe; 0 if the topic does not exist.
  void set_partition_count(std::int32_t count);
  void tick();  // Call it once a second.

  // Returns why the records of a partition wait, or an empty text.
  [[nodiscard]] std::string problem() const;
  [[nodiscard]] std::uint64_t published_count() const;

 private:
  struct Partition;

  void update_partitions();
  void stop_partition(Partition& partition);
  void discard_consumer();
  void on_link_changed(Partition& partition);
  void begin(Partition& partition);
  void advance_all();
  void advance(Partition& partition);
  void locate(Partition& partition, std::optional<std::int64_t> time_ms);
  void check_leaders();
  void interrupt(Partition& partition, const std::string& error);
  void commit_offsets();

  asio::io_context& io_;
  const Settings& settings_;
  const InRoute& route_;
  const std::function<void(std::vector<Incident>&&)> changed_;
  std::string group_;  // Empty while stopped.
  std::int32_t partition_count_ = 0;
  bool was_missing_ = false;  // Whether the topic was created after this process had started.
  // The partitions that the topic had when it was first read. The position of partition 0 decides.
  std::optional<std::int64_t> first_partitions_;
  std::vector<std::unique_ptr<Partition>> partitions_;  // Never shrinks.
  std::shared_ptr<Consumer> consumer_;                  // Null until a partition needs it.
  WakeTimer timer_;
  std::uint32_t ticks_ = 0;
  bool is_checking_ = false;  // Whether the job of check_leaders() is pending.
  bool has_commit_failed_ = false;
  std::uint64_t published_before_ = 0;  // The count of the Importers that have ended.
  WorkerThread worker_;                 // The last member, so that it stops first.
};

}  // namespace tandemq::kafka
