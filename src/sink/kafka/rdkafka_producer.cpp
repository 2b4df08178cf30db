#include "sink/kafka/rdkafka_producer.hpp"

#include "base/excerpt.hpp"
#include "base/fmt.hpp"
#include "base/format.hpp"
#include "base/text.hpp"
#include "mqtt/topic/name.hpp"
#include "sink/kafka/rdkafka_consumer.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include <librdkafka/rdkafka.h>

namespace tandemq::kafka {
namespace {

using ResultKind = TransactionResult::Kind;

// The open transaction of a dead site holds up all readers of its partitions for this long.
constexpr Milliseconds kTransactionTimeout = 10s;
constexpr Milliseconds kWriteTimeout = kTransactionTimeout + 2s;
// The furthest that a record's time may be ahead. By default, Kafka 4 allows an hour by its clock.
constexpr Milliseconds kLeadMax = 59min;
constexpr Milliseconds kStrictLeadMax = 2s;
constexpr std::size_t kHeadersMax = 100'000;  // See findings/librdkafka_many_headers.sh.
constexpr std::string_view kPositionKey = "position";
// librdkafka does not say which topic of a transaction is denied.
constexpr std::string_view kWriteDenied =
    "Kafka denies the right Write on a topic; 'tandemq-kafka --check' names it";

// The result of a transactional function of librdkafka.
struct CallResult {
  explicit CallResult(rd_kafka_error_t* error) {
    if (error == nullptr) return;
    code = rd_kafka_error_code(error);
    text = rd_kafka_error_string(error);
    rd_kafka_error_destroy(error);
  }

  int code = RD_KAFKA_RESP_ERR_NO_ERROR;
  std::string text;
};

bool is_refused_for_good(int code) {
  return code == RD_KAFKA_RESP_ERR_MSG_SIZE_TOO_LARGE ||
         code == RD_KAFKA_RESP_ERR_RECORD_LIST_TOO_LARGE ||
         code == RD_KAFKA_RESP_ERR_INVALID_RECORD || code == RD_KAFKA_RESP_ERR_INVALID_TIMESTAMP;
}

Properties producer_properties(const Settings& settings, const std::string& id) {
  const std::string timeout = std::to_string(kTransactionTimeout.count());
  Properties properties = {{"acks", "all"},
                           {"partitioner", "murmur2_random"},  // As in Kafka's Java client.
                           // Kafka applies max.message.bytes to a whole batch.
                           {"batch.size", "262144"},
                           {"retry.backoff.ms", "20"},
                           // Makes Client::bounds() include open transactions.
                           {"isolation.level", "read_uncommitted"}};
  if (settings.exactly_once) {
    properties.insert(properties.end(),
                      {{"transactional.id", id}, {"transaction.timeout.ms", timeout}});
  } else {
    properties.insert(properties.end(), {{"max.in.flight", "1"}, {"message.timeout.ms", timeout}});
  }
  return properties;
}

// Copies the record to the first partition, with the current time.
int produce_record(const Client& client, const Record& record, const std::string& topic) {
  rd_kafka_headers_t* const headers = rd_kafka_headers_new(record.headers.size());
  for (const auto& [name, value] : record.headers)
    rd_kafka_header_add(headers, name.data(), std::ssize(name), value.data(), std::ssize(value));
  const auto code = rd_kafka_producev(
      client.handle(), RD_KAFKA_VTYPE_RKT, client.topic(topic), RD_KAFKA_VTYPE_PARTITION,
      std::int32_t{0}, RD_KAFKA_VTYPE_KEY, record.key->data(), record.key->size(),
      RD_KAFKA_VTYPE_VALUE, record.value.data(), record.value.size(), RD_KAFKA_VTYPE_MSGFLAGS,
      RD_KAFKA_MSG_F_COPY, RD_KAFKA_VTYPE_HEADERS, headers, RD_KAFKA_VTYPE_END);
  if (code != RD_KAFKA_RESP_ERR_NO_ERROR) rd_kafka_headers_destroy(headers);
  return code;
}

int produce_check(const Client& client, const std::string& topic) {
  return produce_record(client, {0, 0, "tandemq-check", {}, {}}, topic);
}

std::string describe_denial(const std::string& topic) {
  return fmt::format("Kafka denies the right Write on the topic {}; check the ACLs", quote(topic));
}

// Returns the value of the last committed position in the offsets from `from` up to at least `to`.
Result<std::optional<std::string>> last_position(Consumer& consumer, std::int64_t from,
                                                 std::int64_t to) {
  if (auto started = consumer.start(0, from); !started) return tl::unexpected(started.error());
  std::optional<std::string> last;
  // The end may come early, at the open transaction of a --check.
  while (auto event = consumer.next(0, kWriteTimeout)) {
    if (auto* const record = std::get_if<Record>(&*event)) {
      if (record->key == kPositionKey) last = std::move(record->value);
    } else if (const auto* const failed = std::get_if<Consumer::Failed>(&*event)) {
      return failure(failed->text.empty() ? "its offsets have changed" : failed->text);
    } else if (std::get<Consumer::End>(*event).offset >= to) {
      return last;
    }
  }
  return failure(consumer.client().explain(RD_KAFKA_RESP_ERR__TIMED_OUT));
}

}  // namespace

Producer::Producer(const Settings& settings, Names names, std::string id,
                   std::unique_ptr<Client> client)
    : settings_(settings),
      names_(std::move(names)),
      id_(std::move(id)),
      client_(std::move(client)) {}

Result<std::unique_ptr<Producer>> Producer::open(const Settings& settings, const Names& names,
                                                 std::string_view id_suffix) {
  std::string id = names.id + std::string(id_suffix);
  TRY(client, Client::create(settings, Client::Role::producer, producer_properties(settings, id),
                             written_topics(settings, names)));
  std::unique_ptr<Producer> producer(
      new Producer(settings, names, std::move(id), std::move(*client)));
  Result<void> opened = producer->check_topics();
  if (opened && settings.exactly_once) opened = producer->fence();
  if (!opened) return tl::unexpected(std::move(opened.error()));
  return producer;
}

// A new topic takes a moment to reach all servers of a cluster.
Result<void> Producer::check_topics() {
  constexpr int kAttempts = 20;
  constexpr Milliseconds kPause = 100ms;
  const Properties position = {{"cleanup.policy", "compact"}, {"segment.bytes", "16777216"}};
  const Properties refused = {{"retention.ms", "-1"}, {"max.message.bytes", "1048588"}};
  for (int attempt = 1;; ++attempt) {
    const TRY(topics, client_->describe());
    std::string error = first_error(*topics, out_topics(settings_));
    if (!error.empty()) return failure(error);
    for (const auto& [name, topic] : *topics) {
      if (topic) continue;
      error = topic.error().text;
      if (attempt == 1 && !is_missing(topic)) return failure(error);
      if (attempt > 1) continue;
      auto made = client_->create_topic(name, out_replicas(*topics, settings_),
                                        name == names_.id ? position : refused);
      if (!made) return made;
    }
    if (error.empty()) return {};
    if (attempt == kAttempts) return failure(error);
    if (attempt > 1) rd_kafka_poll(client_->handle(), to_timeout(kPause));
  }
}

Result<void> Producer::fence() {
  const CallResult done(rd_kafka_init_transactions(client_->handle(), to_timeout(kWriteTimeout)));
  if (done.code == RD_KAFKA_RESP_ERR_NO_ERROR) return {};
  if (done.code == RD_KAFKA_RESP_ERR_TRANSACTIONAL_ID_AUTHORIZATION_FAILED)
    return failure(failure_of(done.code, {}).text);
  return failure(
      "Kafka starts no transaction ({}); check that it has as many servers as "
      "transaction.state.log.replication.factor, or set out.delivery = at_least_once if it "
      "supports no transactions",
      excerpt(done.text, 250));
}

// Markers and aborted records take offsets, so the search widens until it finds a position.
Result<ExportPosition> Producer::read_position() {
  if (!settings_.exactly_once) return ExportPosition();
  const TRY(bounds, client_->bounds(names_.id, 0));
  const TRY(consumer, Consumer::create(settings_, {names_.id}));
  if (const auto topics = (*consumer)->client().describe(); !topics)
    return tl::unexpected(topics.error());
  for (std::int64_t count = 4;; count *= 16) {
    const std::int64_t from = std::max(bounds->low, bounds->high - count);
    const auto last = last_position(**consumer, from, bounds->high);
    if (!last)
      return failure("cannot read the position in {}: {}", quote(names_.id), last.error().text);
    if (!*last && from > bounds->low) continue;
    if (auto position = *last ? decode_position(**last) : ExportPosition()) return *position;
    return failure(
        "the topic {} holds no position that this version can read; upgrade tandemq-kafka, or "
        "delete the topic, which may repeat the last messages",
        quote(names_.id));
  }
}

int Producer::produce_message(const SinkMessage& message, const std::string& topic,
                              TransactionResult& result) {
  rd_kafka_headers_t* const headers = rd_kafka_headers_new(message.properties.list().size());
  const auto add = [headers](std::string_view name, std::string_view value) {
    rd_kafka_header_add(headers, name.data(), std::ssize(name), value.data(), std::ssize(value));
  };
  std::int64_t time_ms = message.time_ms;
  if (const Milliseconds lead = Instant{time_ms} - began_at_;
      lead > (strict_times_ ? kStrictLeadMax : kLeadMax)) {
    add(mqtt::kPublishedProperty, std::to_string(time_ms));
    time_ms = began_at_.ms;
    result.lead = std::max(result.lead, lead);
  }
  for_each_header(message, names_.site, add);
  const auto code = rd_kafka_producev(
      client_->handle(), RD_KAFKA_VTYPE_RKT, client_->topic(topic), RD_KAFKA_VTYPE_KEY,
      message.topic.data(), message.topic.size(), RD_KAFKA_VTYPE_VALUE, message.payload.data(),
      message.payload.size(), RD_KAFKA_VTYPE_TIMESTAMP, time_ms, RD_KAFKA_VTYPE_HEADERS, headers,
      RD_KAFKA_VTYPE_END);
  if (code != RD_KAFKA_RESP_ERR_NO_ERROR) rd_kafka_headers_destroy(headers);
  return code;
}

// Adds the message to its topic or to that of refused records. Returns an rd_kafka_resp_err_t.
int Producer::add_message(const SinkMessage& message, std::string refusal,
                          TransactionResult& result) {
  if (refusal.empty()) {
    const auto route = std::ranges::find_if(
        settings_.out, [&](const OutRoute& one) { return matches(one.filter, message.topic); });
    if (route == settings_.out.end()) {
      refusal = "no 'out' line matches its topic any more";
    } else if (message.properties.list().size() >= kHeadersMax) {
      refusal = "it has more properties than librdkafka can read as headers";
    } else if (const int code = produce_message(message, route->topic, result);
               code != RD_KAFKA_RESP_ERR_MSG_SIZE_TOO_LARGE) {
      return code;
    } else {
      refusal = "it is larger than message.max.bytes in kafka.settings_file, by default 1,000,000";
    }
  }
  if (result.kept++ == 0)
    result.text =
        fmt::format("the topic {} keeps a message to '{}' of {}, because {}", names_.refused_topic,
                    excerpt(message.topic, 120), format_bytes(message.payload.size()), refusal);
  for (const Record& part : split_refused(message, names_.site, refusal))
    if (const int code = produce_record(*client_, part, names_.refused_topic); code != 0)
      return code;
  return RD_KAFKA_RESP_ERR_NO_ERROR;
}

TransactionResult Producer::failure_of(int code, std::string_view detail) {
  if (code == RD_KAFKA_RESP_ERR__FENCED || code == RD_KAFKA_RESP_ERR_INVALID_PRODUCER_EPOCH ||
      code == RD_KAFKA_RESP_ERR_PRODUCER_FENCED)
    return {ResultKind::fenced,
            fmt::format("Kafka has fenced the transactional id {}", quote(id_))};
  if (code == RD_KAFKA_RESP_ERR_TRANSACTIONAL_ID_AUTHORIZATION_FAILED)
    return {ResultKind::failed,
            fmt::format("Kafka denies the right Write on the transactional id {}; check the ACLs",
                        quote(id_))};
  if (code == RD_KAFKA_RESP_ERR_TOPIC_AUTHORIZATION_FAILED)
    return {.kind = ResultKind::failed, .text = std::string(kWriteDenied), .is_topic_denied = true};
  const bool is_timeout =
      code == RD_KAFKA_RESP_ERR__TIMED_OUT || code == RD_KAFKA_RESP_ERR__MSG_TIMED_OUT;
  return {ResultKind::failed,
          is_timeout || detail.empty() ? client_->explain(code) : excerpt(detail, 400)};
}

// The records of the sink's own topics have the current time, so a refusal of their time shows that
// the clocks differ. `topic` is empty if librdkafka does not name the topic.
TransactionResult Producer::refusal_of(int code, const std::string& topic) const {
  const bool is_time = code == RD_KAFKA_RESP_ERR_INVALID_TIMESTAMP;
  if (is_time && (!strict_times_ || topic == names_.id || topic == names_.refused_topic))
    return {ResultKind::wrong_time,
            "Kafka refuses the current time, so the clock of this machine or that of Kafka is "
            "wrong; synchronise both"};
  if (topic == names_.id)
    return {ResultKind::failed,
            fmt::format("Kafka refuses the position in {} ({})", quote(topic), error_text(code))};
  return {ResultKind::refused,
          fmt::format("Kafka refuses it{} ({}){}",
                      topic.empty() ? "" : " for the topic " + quote(topic), error_text(code),
                      is_time ? "; check the clocks, and the topic's limits for timestamps" : "")};
}

// Waits until Kafka has all records. `produce_code` is the error of adding them, if there was one.
TransactionResult Producer::flush(int produce_code) {
  // After a refusal, librdkafka holds later batches until they time out, so the wait is in slices.
  constexpr Milliseconds kSlice = 50ms;
  int code = produce_code;
  for (auto left = kWriteTimeout; produce_code == 0 && left > 0ms; left -= kSlice) {
    code = rd_kafka_flush(client_->handle(), to_timeout(kSlice));
    if (code != RD_KAFKA_RESP_ERR__TIMED_OUT || client_->delivery_error()) break;
  }
  if (const auto undelivered = client_->delivery_error()) {
    code = undelivered->code;
    if (is_refused_for_good(code)) return refusal_of(code, undelivered->topic);
  }
  if (code == RD_KAFKA_RESP_ERR_NO_ERROR) return {ResultKind::committed};
  if (!settings_.exactly_once) return failure_of(code, {});
  // In a failed transaction, this call changes nothing and returns the original error.
  const CallResult state(rd_kafka_begin_transaction(client_->handle()));
  if (state.code == RD_KAFKA_RESP_ERR__STATE || state.code == RD_KAFKA_RESP_ERR_NO_ERROR)
    return failure_of(code, {});
  TransactionResult result = failure_of(state.code, state.text);
  if (is_refused_for_good(state.code) && result.kind == ResultKind::failed)
    result = refusal_of(state.code, {});
  return result;
}

TransactionResult Producer::write(const Transaction& transaction) {
  began_at_ = to_instant(std::chrono::system_clock::now());
  strict_times_ = transaction.strict_times;
  TransactionResult result = transact(transaction);
  result.offsets = client_->take_offsets();
  return result;
}

TransactionResult Producer::transact(const Transaction& transaction) {
  if (settings_.exactly_once)
    if (const CallResult begun(rd_kafka_begin_transaction(client_->handle())); begun.code != 0)
      return failure_of(begun.code, begun.text);
  TransactionResult written{ResultKind::committed};
  // The position goes first, so that one request adds its partition and those of the messages.
  int code =
      settings_.exactly_once
          ? produce_record(*client_, {0, 0, std::string(kPositionKey), transaction.position, {}},
                           names_.id)
          : 0;
  // A message may be blamed for its time only after Kafka has accepted the time of the position.
  if (strict_times_ && transaction.messages.size() == 1)
    if (TransactionResult flushed = flush(code); flushed.kind != ResultKind::committed)
      return flushed;
  for (std::size_t i = 0; i < transaction.messages.size() && code == 0; ++i)
    if (!transaction.repeated[i])
      code = add_message(transaction.messages[i], transaction.refusal, written);
  if (TransactionResult flushed = flush(code); flushed.kind != ResultKind::committed) {
    flushed.in_doubt = !settings_.exactly_once;
    // The next producer would abort it too, but needs half a second longer for that.
    const bool is_refusal =
        flushed.kind == ResultKind::refused || flushed.kind == ResultKind::wrong_time;
    if (is_refusal && settings_.exactly_once)
      const CallResult ignored(rd_kafka_abort_transaction(client_->handle(), to_timeout(500ms)));
    return flushed;
  }
  if (!settings_.exactly_once) return written;
  const CallResult done(rd_kafka_commit_transaction(client_->handle(), to_timeout(kWriteTimeout)));
  if (done.code == RD_KAFKA_RESP_ERR_NO_ERROR) return written;
  TransactionResult failed = failure_of(done.code, done.text);
  failed.in_doubt = true;  // Even after fencing: the refused request may have been a retry.
  return failed;
}

Result<void> Producer::try_transaction() {
  const CallResult begun(rd_kafka_begin_transaction(client_->handle()));
  const TransactionResult flushed = begun.code != 0 ? failure_of(begun.code, begun.text)
                                                    : flush(produce_check(*client_, names_.id));
  const CallResult ended(rd_kafka_abort_transaction(client_->handle(), to_timeout(kWriteTimeout)));
  if (flushed.is_topic_denied) return failure(describe_denial(names_.id));
  if (flushed.kind != ResultKind::committed) return failure(flushed.text);
  if (ended.code != 0) return failure(failure_of(ended.code, ended.text).text);
  return {};
}

Result<bool> probe_write(const Settings& settings, const std::string& topic) {
  const TRY(created, Client::create(settings, Client::Role::producer, {{"acks", "2"}}, {topic}));
  Client& client = **created;
  if (const auto topics = client.describe(); !topics) return tl::unexpected(topics.error());
  int code = produce_check(client, topic);
  if (code == 0) code = rd_kafka_flush(client.handle(), to_timeout(kWriteTimeout));
  if (code != 0) return failure(client.explain(code));
  code = client.delivery_error().value_or(Client::DeliveryError()).code;
  if (code == RD_KAFKA_RESP_ERR_TOPIC_AUTHORIZATION_FAILED) return failure(describe_denial(topic));
  return code == RD_KAFKA_RESP_ERR_INVALID_REQUIRED_ACKS;
}

}  // namespace tandemq::kafka
