#include "sink/kafka/rdkafka_consumer.hpp"

#include "base/c_ptr.hpp"
#include "base/fmt.hpp"
#include "base/text.hpp"

#include <algorithm>
#include <utility>

#include <librdkafka/rdkafka.h>

namespace tandemq::kafka {
namespace {

std::string copy_bytes(const void* bytes, std::size_t size) {
  return bytes == nullptr ? std::string() : std::string(static_cast<const char*>(bytes), size);
}

Record record_of(const rd_kafka_message_t& message) {
  Record record;
  record.offset = message.offset;
  record.time_ms = rd_kafka_message_timestamp(&message, nullptr);
  if (message.key != nullptr) record.key = copy_bytes(message.key, message.key_len);
  record.value = copy_bytes(message.payload, message.len);
  rd_kafka_headers_t* headers = nullptr;
  if (rd_kafka_message_headers(&message, &headers) != RD_KAFKA_RESP_ERR_NO_ERROR) return record;
  const char* name = nullptr;
  const void* value = nullptr;
  for (std::size_t size = 0; rd_kafka_header_get_all(headers, record.headers.size(), &name, &value,
                                                     &size) == RD_KAFKA_RESP_ERR_NO_ERROR;)
    record.headers.push_back({name, copy_bytes(value, size)});
  return record;
}

}  // namespace

Result<std::unique_ptr<Consumer>> Consumer::create(const Settings& settings, Options options) {
  // librdkafka before 2.2 pauses for up to a second when a queue is full, so the queues together
  // hold the records of more than a second.
  const auto share = [&](std::int32_t total, std::int32_t least) {
    return std::to_string(std::max(total / std::max(options.partition_count, 1), least));
  };
  Properties properties = {{"isolation.level", "read_committed"},
                           {"auto.offset.reset", "error"},
                           {"enable.auto.commit", "false"},
                           {"auto.commit.enable", "false"},
                           {"enable.auto.offset.store", "false"},
                           {"enable.partition.eof", "true"},
                           {"check.crcs", "true"},
                           // The longest wait of commit() for the group, which is never joined.
                           {"session.timeout.ms", "3000"},
                           // Kafka reports the end of a partition only after this wait.
                           {"fetch.wait.max.ms", options.wake ? "100" : "10"},
                           {"fetch.error.backoff.ms", "100"},
                           // A slow line must carry a whole response within kServerTimeout.
                           {"max.partition.fetch.bytes", "163840"},
                           // Kafka may name a successor only after the connection has timed out.
                           {"topic.metadata.refresh.interval.ms", "5000"},
                           {"metadata.max.age.ms", "900000"},
                           {"queued.min.messages", share(100'000, 2'000)},
                           {"queued.max.messages.kbytes", share(32'768, 1'024)}};
  if (!options.group.empty()) properties.emplace_back("group.id", options.group);
  TRY(client,
      Client::create(settings, Client::Role::consumer, std::move(properties), {options.topic}));
  return std::unique_ptr<Consumer>(new Consumer(std::move(*client), std::move(options)));
}

Consumer::Consumer(std::unique_ptr<Client> client, Options options)
    : client_(std::move(client)),
      options_(std::move(options)),
      commit_results_(rd_kafka_queue_new(client_->handle())) {}

Consumer::~Consumer() {
  while (!queues_.empty()) stop(queues_.begin()->first);
  rd_kafka_queue_destroy(commit_results_);
}

Result<void> Consumer::start(std::int32_t partition, std::int64_t offset) {
  stop(partition);
  rd_kafka_queue_t* const queue = rd_kafka_queue_new(client_->handle());
  if (options_.wake)
    rd_kafka_queue_cb_event_enable(
        queue, [](rd_kafka_t*, void* wake) { (*static_cast<std::function<void()>*>(wake))(); },
        &options_.wake);
  if (rd_kafka_consume_start_queue(client_->topic(options_.topic), partition, offset, queue) != 0) {
    rd_kafka_queue_destroy(queue);
    return failure("cannot read the topic {}: {}", quote(options_.topic),
                   error_text(rd_kafka_last_error()));
  }
  queues_.emplace(partition, queue);
  return {};
}

void Consumer::stop(std::int32_t partition) {
  const auto started = queues_.extract(partition);
  if (started.empty()) return;
  rd_kafka_queue_cb_event_enable(started.mapped(), nullptr, nullptr);
  rd_kafka_consume_stop(client_->topic(options_.topic), partition);
  rd_kafka_queue_destroy(started.mapped());
}

std::optional<Consumer::Event> Consumer::next(std::int32_t partition, Milliseconds timeout) {
  const CPtr<rd_kafka_message_t, rd_kafka_message_destroy> message(
      rd_kafka_consume_queue(queues_.at(partition), to_timeout(timeout)));
  if (!message) return std::nullopt;
  switch (message->err) {
    case RD_KAFKA_RESP_ERR_NO_ERROR:
      return record_of(*message);
    case RD_KAFKA_RESP_ERR__PARTITION_EOF:
      return End{message->offset};
    case RD_KAFKA_RESP_ERR_OFFSET_OUT_OF_RANGE:
    case RD_KAFKA_RESP_ERR__AUTO_OFFSET_RESET:
      return Failed{};
    case RD_KAFKA_RESP_ERR_TOPIC_AUTHORIZATION_FAILED:
      return Failed{fmt::format("Kafka denies the right Read on the topic {}; check the ACLs",
                                quote(options_.topic))};
    default:
      return Failed{fmt::format("cannot read the topic {}: {}", quote(options_.topic),
                                client_->explain(message->err))};
  }
}

Result<void> Consumer::commit(const std::map<std::int32_t, std::int64_t>& offsets) {
  auto code = RD_KAFKA_RESP_ERR_NO_ERROR;
  while (rd_kafka_event_t* const event = rd_kafka_queue_poll(commit_results_, 0)) {
    code = rd_kafka_event_error(event);
    rd_kafka_event_destroy(event);
  }
  rd_kafka_topic_partition_list_t* const list = rd_kafka_topic_partition_list_new(0);
  for (const auto& [partition, offset] : offsets)
    rd_kafka_topic_partition_list_add(list, options_.topic.c_str(), partition)->offset = offset;
  if (!offsets.empty())
    rd_kafka_commit_queue(client_->handle(), list, commit_results_, nullptr, nullptr);
  rd_kafka_topic_partition_list_destroy(list);
  if (code == RD_KAFKA_RESP_ERR_NO_ERROR) return {};
  return failure(error_text(code));
}

}  // namespace tandemq::kafka
