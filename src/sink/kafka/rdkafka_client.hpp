// Client is one instance of librdkafka, with the requests that producers and consumers share. Only
// the files rdkafka_* use librdkafka, and only functions that version 1.6.1 (RHEL 9) has.
//
// Errors are clauses for the operator, with a remedy where one is known. Any thread may call the
// methods, but they block for seconds while Kafka is away, and so may the destructor.
#pragma once

#include "base/result.hpp"
#include "base/time.hpp"
#include "sink/kafka/kafka_settings.hpp"
#include "sink/kafka/record.hpp"
#include "sink/kafka/topic_state.hpp"

#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

struct rd_kafka_s;
struct rd_kafka_topic_s;

namespace tandemq::kafka {

inline constexpr Milliseconds kRequestTimeout = 5s;
// A server that has not responded for this long counts as dead, and its successor is looked up.
inline constexpr Milliseconds kServerTimeout = 10s;

// Converts a timeout for a function of librdkafka.
constexpr int to_timeout(Milliseconds timeout) {
  return static_cast<int>(timeout.count());
}

class Client {
 public:
  enum class Role : std::uint8_t { producer, consumer };

  // The first record that Kafka has not accepted.
  struct DeliveryError {
    int code = 0;  // An rd_kafka_resp_err_t.
    std::string topic;
  };

  // Reads kafka.settings_file, whose settings override `properties`. Does not wait for Kafka.
  // `topics` are all topics that the client will use.
  static Result<std::unique_ptr<Client>> create(const Settings& settings, Role role,
                                                Properties properties,
                                                const std::vector<std::string>& topics);
  ~Client();
  Client(const Client&) = delete;
  Client& operator=(const Client&) = delete;

  // Connects if necessary, and returns the state of the client's topics.
  Result<Topics> describe();
  // Creates a topic with one partition and at least `replicas_min` replicas, unless it exists. The
  // topic gets fewer than kSafeReplicas only if the whole cluster has fewer servers.
  Result<void> create_topic(const std::string& name, int replicas_min, const Properties& settings);
  Result<Bounds> bounds(const std::string& topic, std::int32_t partition,
                        std::optional<std::int64_t> time_ms = {});
  // Returns why the connection was refused, if a login or a TLS handshake has failed or the client
  // is unusable. Otherwise returns an empty text. Does not block.
  std::string login_error();
  // Returns the text for an rd_kafka_resp_err_t. For a timeout it gives the last network error.
  std::string explain(int code);
  // Returns the first failed record of a producer, if there was one. Does not block.
  std::optional<DeliveryError> delivery_error();
  // Returns the offsets of the records that Kafka has accepted since the last call.
  WrittenOffsets take_offsets();

  [[nodiscard]] rd_kafka_s* handle() const { return handle_; }
  [[nodiscard]] rd_kafka_topic_s* topic(const std::string& name) const { return topics_.at(name); }

 private:
  struct Callbacks;

  explicit Client(std::string servers);

  int request_topic(const std::string& name, int replicas, const Properties& settings);
  Result<int> count_servers();

  const std::string servers_;
  rd_kafka_s* handle_ = nullptr;
  std::map<std::string, rd_kafka_topic_s*> topics_;
  bool repeats_nonce_ = false;  // Whether the login uses SCRAM in a way that Kafka 4 refuses.
  std::mutex mutex_;            // Guards the members below, which the callbacks set.
  std::string login_error_;
  std::string network_error_;
  std::optional<DeliveryError> delivery_error_;
  std::map<std::pair<const rd_kafka_topic_s*, std::int32_t>, OffsetRange> offsets_;
};

// Returns the text of an rd_kafka_resp_err_t, such as "Message size too large".
std::string error_text(int code);

// Returns whether describe() has found that the topic does not exist.
bool is_missing(const Result<TopicState>& topic);

// Returns an error if librdkafka refuses kafka.settings_file. Connects to no server.
Result<void> check_properties(Settings settings);

// Logs in with a new client, and describes the topics of `out` and `in`, and with `names` also the
// sink's own. Fences no producer.
Result<Topics> probe_kafka(const Settings& settings, const std::optional<Names>& names);

}  // namespace tandemq::kafka
