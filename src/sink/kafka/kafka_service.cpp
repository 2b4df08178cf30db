#include "sink/kafka/kafka_service.hpp"

#include "base/fmt.hpp"
#include "base/format.hpp"
#include "base/text.hpp"
#include "sink/sink_process.hpp"

#include <utility>

#include <asio/post.hpp>

namespace tandemq::kafka {
namespace {

constexpr Milliseconds kProbeInterval = 10s;  // Also finds new partitions.
constexpr Milliseconds kFailedProbeInterval = 2s;
constexpr Milliseconds kTickInterval = 1s;

const std::string& first_of(const std::string& text, const std::string& other) {
  return text.empty() ? other : text;
}

std::string log_line_of(const Incident& incident) {
  if (incident.kind == mqtt::SinkReport::fenced) return incident.text + "; starting again.";
  if (incident.kind == mqtt::SinkReport::lost_records) return incident.text + ".";
  if (incident.kind == mqtt::SinkReport::clock)
    return fmt::format("Records get the current time, because {}.", incident.text);
  return fmt::format("{} {}{}: {}.", plural(incident.count, "message"),
                     incident.kind == mqtt::SinkReport::skipped ? "skipped" : "refused",
                     incident.count > 1 ? "; the first" : "", incident.text);
}

}  // namespace

KafkaService::KafkaService(asio::io_context& io, Settings settings)
    : io_(io),
      settings_(std::move(settings)),
      link_(io, settings_.session,
            {.changed = [this] { on_link_changed(); },
             .messages =
                 [this](std::vector<SinkMessage>&& all) { export_.on_messages(std::move(all)); },
             .acks = [this](const std::vector<mqtt::Ack>&) { export_.on_confirmed(); },
             .lost = [this] { on_link_lost(); }}),
      standby_reporter_(io, settings_.session.broker_port, settings_.session.client_id),
      export_(io, settings_, link_,
              [this](std::vector<Incident>&& all) { on_incidents(std::move(all)); }),
      probe_timer_(io, [this] { probe(); }),
      tick_timer_(io, [this] { tick(); }) {
  for (const InRoute& route : settings_.in)
    imports_.emplace_back(io, settings_, route,
                          [this](std::vector<Incident>&& all) { on_incidents(std::move(all)); });
  if (const auto names = names_of(settings_, {})) names_ = *names;
  worker_.start("probe");
}

void KafkaService::start() {
  link_.start();
  probe();
  tick();
}

void KafkaService::on_link_changed() {
  const std::string& broker = settings_.session.broker;
  if (!link_.connected()) {
    sink_inform(fmt::format("Waiting for the broker at {}: {}", broker, link_.last_error()));
  } else if (!std::exchange(has_session_, true)) {
    sink_inform(fmt::format("Connected to the broker at {}.", broker));
    const auto names = names_of(settings_, link_.welcome().cluster);
    name_error_ = names ? "" : names.error().text;
    if (names) names_ = *names;
    if (names && !settings_.out.empty()) export_.start(*names);
    for (TopicImport& one : imports_)
      if (names) one.start(names->id);
  }
  report_problems();
  update_status();
}

void KafkaService::on_link_lost() {
  has_session_ = is_exporting_ = false;
  export_.on_disconnected();
  for (TopicImport& one : imports_) one.stop();
}

void KafkaService::probe() {
  worker_.post([this, names = names_] {
    asio::post(io_, [this, topics = probe_kafka(settings_, names)] { on_probed(topics); });
  });
}

void KafkaService::on_probed(const Result<Topics>& topics) {
  const auto error_of = [&](const std::vector<std::string>& names) {
    return names.empty() ? "" : topics ? first_error(*topics, names) : topics.error().text;
  };
  out_probe_error_ = error_of(out_topics(settings_));
  in_probe_error_ = error_of(in_topics(settings_));
  auto route = settings_.in.begin();
  for (auto one = imports_.begin(); topics && one != imports_.end(); ++one, ++route)
    if (const auto& topic = topics->at(route->topic); topic || is_missing(topic))
      one->set_partition_count(topic ? topic->partitions : 0);
  if (topics && names_) check_replicas(*topics);
  const bool has_failed = out_probe_error_ != "" || in_probe_error_ != "";
  probe_timer_.wake_in(has_failed ? kFailedProbeInterval : kProbeInterval);
  report_problems();
}

void KafkaService::check_replicas(const Topics& topics) {
  absent_replicas_ = describe_absent_replicas(topics, settings_, *names_);
  const std::string few = describe_few_replicas(topics, settings_, *names_);
  if (std::exchange(few_replicas_, few) != few && !few.empty())
    sink_warn(fmt::format("The failure of one Kafka broker may stop the export: {}.", few));
  link_.report(mqtt::SinkReport::few_replicas, few);
}

void KafkaService::on_incidents(std::vector<Incident>&& incidents) {
  for (Incident& one : incidents) {
    const auto [known, is_first] = incidents_.try_emplace(one.kind, one);
    if (!is_first) known->second.count += one.count;
  }
  send_incidents();
}

// At most once a second, so that a flood of invalid records does not flood the log.
void KafkaService::send_incidents() {
  if (incidents_.empty() || !link_.connected() || steady_now() < next_incidents_at_) return;
  next_incidents_at_ = steady_now() + kTickInterval;
  for (const auto& [kind, incident] : std::exchange(incidents_, {})) {
    sink_warn(log_line_of(incident));
    link_.report_event(kind, incident.text, incident.count);
  }
}

void KafkaService::tick() {
  for (TopicImport& one : imports_) one.tick();
  send_incidents();
  report_problems();
  update_status();
  tick_timer_.wake_in(kTickInterval);
}

// The error of a probe comes first: it is the cause, and its text does not vary.
void KafkaService::report_problems() {
  std::string out = export_.problem();
  // librdkafka retries a write that lacks replicas, and then reports only a timeout.
  if (!out.empty() && !absent_replicas_.empty()) out += "; " + absent_replicas_;
  out = first_of(out_probe_error_, out);
  std::string in = in_probe_error_;
  for (const TopicImport& one : imports_) in = first_of(in, one.problem());
  if (!name_error_.empty()) (settings_.out.empty() ? in : out) = name_error_;
  if (out != out_problem_ && !out.empty()) {
    sink_warn("Cannot write to Kafka, so messages wait in the broker: " + out);
    is_exporting_ = false;
  }
  if (out.empty() && export_.exporter().is_open() && !std::exchange(is_exporting_, true))
    sink_inform("Messages go to Kafka.");
  if (in != in_problem_ && !in.empty()) sink_warn("Records wait in Kafka: " + in);
  if (in != in_problem_ && in.empty()) sink_inform("Records no longer wait in Kafka.");
  out_problem_ = std::move(out);
  in_problem_ = std::move(in);
  link_.report(mqtt::SinkReport::stalled, out_problem_);
  link_.report(mqtt::SinkReport::not_reading, in_problem_);
  standby_reporter_.set(link_.connected() ? "" : first_of(out_problem_, in_problem_));
}

void KafkaService::update_status() {
  std::uint64_t published = 0;
  for (const TopicImport& one : imports_) published += one.published_count();
  std::string status =
      link_.connected()
          ? fmt::format("Messages out: {}. Records in: {}.",
                        format_count(export_.exporter().committed_count()), format_count(published))
          : fmt::format("Waiting for the broker: {}.", link_.last_error());
  if (const std::string& filter = link_.unsubscribed(); !filter.empty())
    status += fmt::format(" Cannot subscribe to {}.", filter);
  if (!out_problem_.empty()) status += fmt::format(" Cannot write to Kafka: {}.", out_problem_);
  if (!in_problem_.empty() && in_problem_ != out_problem_)
    status += fmt::format(" Records wait in Kafka: {}.", in_problem_);
  if (std::exchange(status_, status) != status) set_sink_status(status);
}

}  // namespace tandemq::kafka
