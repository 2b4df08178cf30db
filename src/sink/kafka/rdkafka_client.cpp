#include "sink/kafka/rdkafka_client.hpp"

#include "base/c_ptr.hpp"
#include "base/excerpt.hpp"
#include "base/fmt.hpp"
#include "base/text.hpp"
#include "config/text_files.hpp"

#include <algorithm>
#include <array>
#include <set>
#include <span>
#include <utility>

#include <librdkafka/rdkafka.h>

namespace tandemq::kafka {
namespace {

// Versions of librdkafka, as rd_kafka_version() returns them.
constexpr int kSetupTimeoutSince = 0x01090000;
constexpr int kCorrectNonceSince = 0x02060100;
// RD_KAFKA_RESP_ERR__INVALID_DIFFERENT_RECORD, which the headers of older versions lack.
constexpr int kOtherRecordInvalid = -138;

template <class Element>
std::span<const Element> elements(const Element* first, int count) {
  return {first, static_cast<std::size_t>(count)};
}

bool uses_scram(const rd_kafka_conf_t* conf) {
  std::array<char, 32> mechanism{};
  std::size_t size = mechanism.size();
  rd_kafka_conf_get(conf, "sasl.mechanisms", mechanism.data(), &size);
  return std::string_view(mechanism.data()).starts_with("SCRAM");
}

Result<Properties> read_properties(const Settings& settings) {
  if (settings.settings_file.empty()) return Properties();
  const auto text = read_service_file(settings.settings_file, kSinkServiceUser);
  if (!text) return failure("kafka.settings_file: " + text.error().text);
  return parse_properties(*text, settings.settings_file);
}

// Removes the name of librdkafka's connection from the start of an error, and "(after 12ms in state
// ...)" from its end. Both vary, which would make each retry look like a new problem.
std::string stable_part(std::string_view reason) {
  if (reason.starts_with("GroupCoordinator") || reason.starts_with("TxnCoordinator"))
    take_word(reason);
  std::string_view rest = reason;
  const std::string_view connection = take_word(rest);
  if (connection.ends_with(':') && connection.find(':') < connection.size() - 1) reason = rest;
  return excerpt(trim(reason.substr(0, reason.rfind("(after "))), 360);
}

Result<TopicState> state_of(const rd_kafka_metadata_topic& topic) {
  const std::string name = quote(topic.topic);
  if (topic.err == RD_KAFKA_RESP_ERR_UNKNOWN_TOPIC_OR_PART)
    return failure(
        fmt::format("the topic {} does not exist in Kafka; create it, or correct kafka.conf", name),
        Error::Cause::missing);
  if (topic.err == RD_KAFKA_RESP_ERR_TOPIC_AUTHORIZATION_FAILED)
    return failure(
        "Kafka denies access to the topic {}; grant this user Write or Read on it, as "
        "docs/guides/kafka.md lists",
        name);
  if (topic.err != RD_KAFKA_RESP_ERR_NO_ERROR)
    return failure("the topic {} is not available: {}", name, error_text(topic.err));
  TopicState state{topic.partition_cnt};
  for (const auto& partition : elements(topic.partitions, topic.partition_cnt)) {
    const bool is_first = &partition == topic.partitions;
    if (is_first || partition.replica_cnt < state.replicas) state.replicas = partition.replica_cnt;
    if (is_first || partition.isr_cnt < state.in_sync) state.in_sync = partition.isr_cnt;
  }
  return state;
}

}  // namespace

struct Client::Callbacks {
  static void on_error(rd_kafka_t*, int code, const char* reason, void* opaque) {
    Client& client = *static_cast<Client*>(opaque);
    const std::lock_guard lock(client.mutex_);
    if (code == RD_KAFKA_RESP_ERR__AUTHENTICATION || code == RD_KAFKA_RESP_ERR__SSL) {
      client.login_error_ = fmt::format("the login at Kafka fails ({}); check kafka.settings_file",
                                        stable_part(reason));
      if (code == RD_KAFKA_RESP_ERR__AUTHENTICATION && client.repeats_nonce_)
        client.login_error_ += fmt::format(
            "; if the password is right, the cause is librdkafka {}: Kafka 4 refuses SCRAM from "
            "versions before 2.6.1, which repeat their nonce; use a newer librdkafka or another "
            "mechanism",
            rd_kafka_version_str());
    } else if (code == RD_KAFKA_RESP_ERR__FATAL) {
      client.login_error_ = stable_part(reason);
    } else if (code != RD_KAFKA_RESP_ERR__ALL_BROKERS_DOWN) {
      client.network_error_ = stable_part(reason);
    }
  }

  // After one record has failed, librdkafka fails the others with codes that hide the cause.
  static void on_delivery(rd_kafka_t*, const rd_kafka_message_t* message, void* opaque) {
    Client& client = *static_cast<Client*>(opaque);
    const std::lock_guard lock(client.mutex_);
    std::optional<DeliveryError>& first = client.delivery_error_;
    if (message->err == RD_KAFKA_RESP_ERR_NO_ERROR) {
      const auto range =
          client.offsets_
              .try_emplace({message->rkt, message->partition}, OffsetRange{message->offset})
              .first;
      range->second.last = std::max(range->second.last, message->offset);
    } else if (!first || first->code == RD_KAFKA_RESP_ERR__PURGE_QUEUE ||
               first->code == kOtherRecordInvalid) {
      first = DeliveryError{message->err, rd_kafka_topic_name(message->rkt)};
    }
  }
};

Client::Client(std::string servers) : servers_(std::move(servers)) {}

Result<std::unique_ptr<Client>> Client::create(const Settings& settings, Role role,
                                               Properties properties,
                                               const std::vector<std::string>& topics) {
  const TRY(own, read_properties(settings));
  properties.insert(properties.end(), {{"bootstrap.servers", settings.servers},
                                       {"client.id", "tandemq-kafka"},
                                       {"allow.auto.create.topics", "false"},
                                       {"reconnect.backoff.max.ms", "1000"},
                                       {"socket.keepalive.enable", "true"},
                                       {"socket.nagle.disable", "true"},
                                       {"ssl.endpoint.identification.algorithm", "https"}});
  const std::string timeout = std::to_string(kServerTimeout.count());
  // For a transactional producer, librdkafka derives this setting from transaction.timeout.ms.
  if (std::ranges::count(properties, "transactional.id", &Properties::value_type::first) == 0)
    properties.emplace_back("socket.timeout.ms", timeout);
  if (rd_kafka_version() >= kSetupTimeoutSince)
    properties.emplace_back("socket.connection.setup.timeout.ms", timeout);
  properties.insert(properties.end(), own->begin(), own->end());
  CPtr<rd_kafka_conf_t, rd_kafka_conf_destroy> conf(rd_kafka_conf_new());
  std::array<char, 512> error{};
  for (const auto& [name, value] : properties)
    if (rd_kafka_conf_set(conf.get(), name.c_str(), value.c_str(), error.data(), error.size()) !=
        RD_KAFKA_CONF_OK)
      return failure("{}: {}", settings.settings_file, error.data());
  std::unique_ptr<Client> client(new Client(settings.servers));
  client->repeats_nonce_ = rd_kafka_version() < kCorrectNonceSince && uses_scram(conf.get());
  rd_kafka_conf_set_opaque(conf.get(), client.get());
  rd_kafka_conf_set_error_cb(conf.get(), Callbacks::on_error);
  if (role == Role::producer) rd_kafka_conf_set_dr_msg_cb(conf.get(), Callbacks::on_delivery);
  // Its log would repeat each error several times a second.
  if (std::ranges::count(*own, "debug", &Properties::value_type::first) == 0)
    rd_kafka_conf_set_log_cb(conf.get(), nullptr);
  client->handle_ = rd_kafka_new(role == Role::producer ? RD_KAFKA_PRODUCER : RD_KAFKA_CONSUMER,
                                 conf.get(), error.data(), error.size());
  if (client->handle_ == nullptr)
    return failure("librdkafka refuses kafka.settings_file: {}", error.data());
  static_cast<void>(conf.release());  // The handle owns it now.
  for (const std::string& name : topics) {
    if (client->topics_.contains(name)) continue;
    rd_kafka_topic_t* const topic = rd_kafka_topic_new(client->handle_, name.c_str(), nullptr);
    if (topic == nullptr)
      return failure("librdkafka refuses its settings for the topic {}: {}", quote(name),
                     error_text(rd_kafka_last_error()));
    client->topics_.emplace(name, topic);
  }
  return client;
}

Client::~Client() {
  if (handle_ == nullptr) return;
  if (rd_kafka_type(handle_) == RD_KAFKA_PRODUCER) {
    rd_kafka_purge(handle_, RD_KAFKA_PURGE_F_QUEUE | RD_KAFKA_PURGE_F_INFLIGHT);
    rd_kafka_poll(handle_, 0);
  }
  for (const auto& [name, topic] : topics_) rd_kafka_topic_destroy(topic);
  rd_kafka_destroy_flags(handle_, RD_KAFKA_DESTROY_F_NO_CONSUMER_CLOSE);
}

// librdkafka retries a wrong password until the timeout, so the first attempts are short.
Result<Topics> Client::describe() {
  const rd_kafka_metadata_t* metadata = nullptr;
  for (Milliseconds timeout = 300ms; metadata == nullptr; timeout *= 4) {
    const auto code = rd_kafka_metadata(handle_, 0, nullptr, &metadata, to_timeout(timeout));
    if (code != RD_KAFKA_RESP_ERR_NO_ERROR &&
        (4 * timeout > kRequestTimeout || login_error() != ""))
      return failure(explain(code));
  }
  Topics found;
  for (const auto& [name, topic] : topics_)
    found.emplace(name, failure("Kafka does not describe the topic {}", quote(name)));
  for (const auto& topic : elements(metadata->topics, metadata->topic_cnt))
    found.insert_or_assign(topic.topic, state_of(topic));
  rd_kafka_metadata_destroy(metadata);
  return found;
}

// Kafka lists only the servers that are up, but the others still appear as replicas.
Result<int> Client::count_servers() {
  const rd_kafka_metadata_t* metadata = nullptr;
  const auto code = rd_kafka_metadata(handle_, 1, nullptr, &metadata, to_timeout(kRequestTimeout));
  if (code != RD_KAFKA_RESP_ERR_NO_ERROR) return failure(explain(code));
  std::set<std::int32_t> ids;
  for (const auto& server : elements(metadata->brokers, metadata->broker_cnt))
    ids.insert(server.id);
  for (const auto& topic : elements(metadata->topics, metadata->topic_cnt))
    for (const auto& partition : elements(topic.partitions, topic.partition_cnt))
      ids.insert(partition.replicas, partition.replicas + partition.replica_cnt);
  rd_kafka_metadata_destroy(metadata);
  return static_cast<int>(ids.size());
}

// Sends one CreateTopics request, and returns an rd_kafka_resp_err_t.
int Client::request_topic(const std::string& name, int replicas, const Properties& settings) {
  rd_kafka_NewTopic_t* topic = rd_kafka_NewTopic_new(name.c_str(), 1, replicas, nullptr, 0);
  if (topic == nullptr) return RD_KAFKA_RESP_ERR__INVALID_ARG;
  for (const auto& [key, value] : settings)
    rd_kafka_NewTopic_set_config(topic, key.c_str(), value.c_str());
  rd_kafka_AdminOptions_t* const options =
      rd_kafka_AdminOptions_new(handle_, RD_KAFKA_ADMIN_OP_CREATETOPICS);
  rd_kafka_AdminOptions_set_operation_timeout(options, to_timeout(kRequestTimeout), nullptr, 0);
  rd_kafka_AdminOptions_set_request_timeout(options, to_timeout(2 * kRequestTimeout), nullptr, 0);
  rd_kafka_queue_t* const queue = rd_kafka_queue_new(handle_);
  rd_kafka_CreateTopics(handle_, &topic, 1, options, queue);
  rd_kafka_event_t* const event = rd_kafka_queue_poll(queue, -1);  // The request has a timeout.
  auto code = rd_kafka_event_error(event);
  if (code == RD_KAFKA_RESP_ERR_NO_ERROR) {
    std::size_t count = 0;
    const auto** const results =
        rd_kafka_CreateTopics_result_topics(rd_kafka_event_CreateTopics_result(event), &count);
    code = count == 1 ? rd_kafka_topic_result_error(*results) : RD_KAFKA_RESP_ERR__FAIL;
  }
  rd_kafka_event_destroy(event);
  rd_kafka_queue_destroy(queue);
  rd_kafka_AdminOptions_destroy(options);
  rd_kafka_NewTopic_destroy(topic);
  return code;
}

// With KRaft, Kafka also places replicas on servers that are down. With ZooKeeper it refuses the
// request, just as a small cluster does.
Result<void> Client::create_topic(const std::string& name, int replicas_min,
                                  const Properties& settings) {
  int replicas = std::max(replicas_min, kSafeReplicas);
  int code = request_topic(name, replicas, settings);
  if (code == RD_KAFKA_RESP_ERR_INVALID_REPLICATION_FACTOR ||
      code == RD_KAFKA_RESP_ERR_POLICY_VIOLATION) {
    const TRY(servers, count_servers());
    if (*servers < replicas) {
      replicas = *servers;
      code = request_topic(name, replicas, settings);
    }
  }
  if (code == RD_KAFKA_RESP_ERR_NO_ERROR || code == RD_KAFKA_RESP_ERR_TOPIC_ALREADY_EXISTS)
    return {};
  std::string wanted = "one partition";
  for (const auto& [key, value] : settings) append_item(wanted, key + "=" + value);
  return failure("cannot create the topic {} with {} ({}); {}, or create it with {}", quote(name),
                 plural(static_cast<std::uint64_t>(replicas), "replica"), error_text(code),
                 code == RD_KAFKA_RESP_ERR_INVALID_REPLICATION_FACTOR
                     ? "start the Kafka brokers that are down"
                     : "grant the right Create",
                 wanted);
}

Result<Bounds> Client::bounds(const std::string& topic, std::int32_t partition,
                              std::optional<std::int64_t> time_ms) {
  Bounds found;
  auto code = rd_kafka_query_watermark_offsets(handle_, topic.c_str(), partition, &found.low,
                                               &found.high, to_timeout(kRequestTimeout));
  if (code == RD_KAFKA_RESP_ERR_NO_ERROR && time_ms) {
    rd_kafka_topic_partition_list_t* const list = rd_kafka_topic_partition_list_new(1);
    rd_kafka_topic_partition_list_add(list, topic.c_str(), partition)->offset = *time_ms;
    code = rd_kafka_offsets_for_times(handle_, list, to_timeout(kRequestTimeout));
    if (code == RD_KAFKA_RESP_ERR_NO_ERROR) code = list->elems->err;
    found.at_time = list->elems->offset < 0 ? found.high : list->elems->offset;
    rd_kafka_topic_partition_list_destroy(list);
  }
  if (code == RD_KAFKA_RESP_ERR_NO_ERROR) return found;
  return failure("cannot get the offsets of the topic {}: {}", quote(topic), explain(code));
}

std::string Client::login_error() {
  rd_kafka_poll(handle_, 0);
  const std::lock_guard lock(mutex_);
  return login_error_;
}

std::string Client::explain(int code) {
  const bool is_network =
      code == RD_KAFKA_RESP_ERR__TRANSPORT || code == RD_KAFKA_RESP_ERR__TIMED_OUT ||
      code == RD_KAFKA_RESP_ERR__TIMED_OUT_QUEUE || code == RD_KAFKA_RESP_ERR__MSG_TIMED_OUT ||
      code == RD_KAFKA_RESP_ERR__ALL_BROKERS_DOWN;
  if (!is_network) return error_text(code);
  if (std::string refusal = login_error(); !refusal.empty()) return refusal;
  const std::lock_guard lock(mutex_);
  return fmt::format("Kafka at {} does not respond{}{}", servers_,
                     network_error_.empty() ? "" : ": ", network_error_);
}

std::optional<Client::DeliveryError> Client::delivery_error() {
  rd_kafka_poll(handle_, 0);
  const std::lock_guard lock(mutex_);
  return delivery_error_;
}

WrittenOffsets Client::take_offsets() {
  const std::lock_guard lock(mutex_);
  WrittenOffsets named;
  for (const auto& [partition, range] : std::exchange(offsets_, {}))
    named[{rd_kafka_topic_name(partition.first), partition.second}] = range;
  return named;
}

// "Broker: " would make an operator think of the MQTT broker.
std::string error_text(int code) {
  std::string_view text = rd_kafka_err2str(static_cast<rd_kafka_resp_err_t>(code));
  for (const std::string_view origin : {"Broker: ", "Local: "})
    if (text.starts_with(origin)) text.remove_prefix(origin.size());
  return std::string(text);
}

bool is_missing(const Result<TopicState>& topic) {
  return !topic && topic.error().cause == Error::Cause::missing;
}

Result<void> check_properties(Settings settings) {
  settings.servers.clear();
  return Client::create(settings, Client::Role::consumer, {}, {}).map([](const auto&) {});
}

Result<Topics> probe_kafka(const Settings& settings, const std::optional<Names>& names) {
  std::vector<std::string> topics = names ? written_topics(settings, *names) : out_topics(settings);
  for (const InRoute& route : settings.in) topics.push_back(route.topic);
  const TRY(client, Client::create(settings, Client::Role::consumer, {}, topics));
  return (*client)->describe();
}

}  // namespace tandemq::kafka
