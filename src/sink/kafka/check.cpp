#include "sink/kafka/check.hpp"

#include "base/fmt.hpp"
#include "base/text.hpp"
#include "base/utf8.hpp"
#include "sink/kafka/rdkafka_consumer.hpp"
#include "sink/kafka/rdkafka_producer.hpp"
#include "sink/sink_link.hpp"

#include <cstdio>
#include <optional>
#include <string>

#include <asio/io_context.hpp>

namespace tandemq::kafka {
namespace {

class Checklist {
 public:
  // Prints the subject, and the error unless it is empty. Returns whether the check has passed.
  bool add(const std::string& subject, const std::string& error) {
    print(error.empty() ? "ok" : "FAILED", subject, error);
    has_failed_ = has_failed_ || !error.empty();
    return error.empty();
  }
  template <class Value>
  bool add(const std::string& subject, const Result<Value>& result) {
    return add(subject, result ? std::string() : result.error().text);
  }
  void leave_out(const std::string& subject, const std::string& reason) {
    print("not tried", subject, reason);
    is_incomplete_ = true;
  }
  [[nodiscard]] int status() const { return has_failed_ ? 1 : is_incomplete_ ? 2 : 0; }

  static void print(std::string_view verdict, const std::string& subject, const std::string& text) {
    fmt::print("{:<10} {}\n", verdict, sanitize(text.empty() ? subject : subject + ": " + text));
    std::fflush(stdout);
  }

 private:
  bool has_failed_ = false;
  bool is_incomplete_ = false;
};

// Logs in and subscribes with a session of its own. Returns the cluster.id, if the broker tells it.
std::optional<std::string> check_broker(const Settings& settings, Checklist& list) {
  SinkSettings session = settings.session;
  session.client_id += "/check";
  session.persistent = false;
  session.window = 1;
  session.retained = SinkSettings::Retained::never;
  asio::io_context io;
  SinkLink link(io, session, {.changed = [&io] { io.stop(); }});
  link.start();
  io.run();
  const std::string subject = "log in at the broker " + session.broker;
  if (!link.connected() && link.is_turned_away()) {
    list.leave_out(subject, link.last_error());
    return std::nullopt;
  }
  if (!list.add(subject, link.connected() ? "" : link.last_error())) return std::nullopt;
  if (!session.topics.empty())
    list.add("subscribe to " + join(session.topics),
             link.unsubscribed().empty() ? "" : "the broker refuses " + link.unsubscribed());
  if (!settings.in.empty())
    list.add("publish with QoS 2",
             std::string(link.welcome().qos_max < 2 ? "mqtt.max_qos does not allow it" : ""));
  return link.welcome().cluster;
}

// Reads at the end of the first partition.
Result<void> try_read(const Settings& settings, const std::string& topic) {
  const TRY(consumer, Consumer::create(settings, {topic}));
  const TRY(bounds, (*consumer)->client().bounds(topic, 0));
  if (auto started = (*consumer)->start(0, bounds->high); !started) return started;
  const auto event = (*consumer)->next(0, 2 * kRequestTimeout);
  if (!event) return failure("Kafka does not respond to a fetch");
  if (const auto* const failed = std::get_if<Consumer::Failed>(&*event); failed != nullptr)
    return failure(failed->text.empty() ? "its offsets have changed; try again" : failed->text);
  return {};
}

// Some readers deliver aborted records, so no record may reach a topic that has readers. The topic
// of the position has none, and shows first whether the server refuses the probe as Kafka does.
void check_write_rights(const Settings& settings, const Names& names, Checklist& list) {
  const bool is_harmless = probe_write(settings, names.id).value_or(false);
  for (const std::string& topic : written_topics(settings, names)) {
    if (topic == names.id) continue;
    const std::string subject = "the right to write to " + topic;
    const Result<bool> tested = is_harmless ? probe_write(settings, topic) : false;
    if (tested && !*tested) {
      list.leave_out(subject, "the server might store a test record");
    } else {
      list.add(subject, tested);
    }
  }
}

// Uses another transactional id than the service, which would otherwise be fenced.
void check_transactions(const Settings& settings, const Names& names, Checklist& list) {
  constexpr std::string_view kSuffix = ".check";
  const auto producer = Producer::open(settings, names, kSuffix);
  if (!settings.exactly_once) {
    if (list.add("find or create the topic " + names.refused_topic, producer))
      list.leave_out("write",
                     "with out.delivery = at_least_once, readers would get the test record");
    return;
  }
  if (!list.add(fmt::format("find or create the sink's own topics, and start transactions as {}{}",
                            names.id, kSuffix),
                producer))
    return;
  list.add("read the position in " + names.id, (*producer)->read_position());
  list.add(fmt::format("write to {} in a transaction that is aborted", names.id),
           (*producer)->try_transaction());
  check_write_rights(settings, names, list);
}

}  // namespace

int run_check(const Settings& settings) {
  Checklist list;
  const std::optional<std::string> cluster = check_broker(settings, list);
  std::optional<Names> names;
  if (cluster || !settings.site.empty()) {
    const auto named = names_of(settings, cluster.value_or(""));
    if (list.add("the name of this pair in Kafka" + (named ? " is " + named->site : ""), named))
      names = *named;
  }
  const auto topics = probe_kafka(settings, names);
  if (!list.add("log in at Kafka " + settings.servers, topics)) return list.status();
  for (const auto& [name, topic] : *topics) {
    if (names && (name == names->id || name == names->refused_topic)) continue;
    const auto count = static_cast<std::uint64_t>(topic ? topic->partitions : 0);
    list.add("the topic " + name + (topic ? " has " + plural(count, "partition") : ""), topic);
  }
  for (const InRoute& route : settings.in)
    if (topics->at(route.topic)) list.add("read " + route.topic, try_read(settings, route.topic));
  if (settings.out.empty()) return list.status();
  if (names && first_error(*topics, out_topics(settings)).empty()) {
    check_transactions(settings, *names, list);
    if (const std::string few = describe_few_replicas(*topics, settings, *names); !few.empty())
      list.add("the replicas of the sink's own topics",
               few + "; add replicas with kafka-reassign-partitions");
  } else {
    list.leave_out("a transaction", "it needs the name of this pair, and all topics of 'out'");
  }
  return list.status();
}

}  // namespace tandemq::kafka
