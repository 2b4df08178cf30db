#include "sink/kafka/export_service.hpp"

#include "base/fmt.hpp"
#include "base/text.hpp"
#include "sink/sink_process.hpp"

#include <utility>

#include <asio/post.hpp>

namespace tandemq::kafka {

ExportService::ExportService(asio::io_context& io, const Settings& settings, SinkLink& link,
                             std::function<void(std::vector<Incident>&&)> changed)
    : io_(io),
      settings_(settings),
      link_(link),
      changed_(std::move(changed)),
      exporter_(settings.exactly_once),
      timer_(io, [this] { advance(); }) {
  worker_.start("producer");
}

void ExportService::start(const Names& names) {
  names_ = names;
  exporter_.on_connected();
  advance();
}

void ExportService::on_disconnected() {
  if (const std::size_t dropped = exporter_.on_disconnected(); dropped > 0)
    sink_warn(
        fmt::format("The connection to the broker has ended before {} of QoS 0 reached Kafka.",
                    plural(dropped, "message")));
}

void ExportService::on_messages(std::vector<SinkMessage>&& messages) {
  exporter_.on_messages(std::move(messages));
  advance();
}

void ExportService::on_confirmed() {
  exporter_.on_confirmed();
  advance();
}

std::string ExportService::problem() const {
  constexpr Seconds kStuckAfter = 60s;  // Longer than all timeouts of a job.
  if (steady_now() < busy_since_ + kStuckAfter) return exporter_.problem();
  return "a call of librdkafka has not returned for a minute; restart tandemq-kafka";
}

void ExportService::advance() {
  Exporter::Actions actions = exporter_.poll(steady_now());
  if (actions.write) write(std::move(*actions.write));
  if (actions.open) open();
  changed_(std::move(actions.incidents));
  if (!actions.acknowledge.empty()) link_.acknowledge(actions.acknowledge);
  if (actions.confirm) {
    std::vector<mqtt::Packet> packets;
    packets.emplace_back(position_packet("in " + names_.id));
    link_.send(packets);
  }
  timer_.wake_at(actions.wake_at);
}

void ExportService::open() {
  busy_since_ = steady_now();
  worker_.post([this, names = names_] {
    producer_ = nullptr;
    auto opened = Producer::open(settings_, names);
    Result<ExportPosition> position =
        opened ? (*opened)->read_position() : tl::unexpected(opened.error());
    if (position) producer_ = std::move(*opened);
    asio::post(io_, [this, position = std::move(position)]() mutable {
      busy_since_ = Instant::never();
      exporter_.on_opened(std::move(position), steady_now());
      advance();
    });
  });
}

void ExportService::write(Transaction&& transaction) {
  busy_since_ = steady_now();
  worker_.post([this, batch = std::move(transaction)]() mutable {
    TransactionResult result = producer_->write(batch);
    if (result.kind != TransactionResult::Kind::committed) producer_ = nullptr;
    asio::post(io_, [this, batch = std::move(batch), result = std::move(result)]() mutable {
      busy_since_ = Instant::never();
      exporter_.on_written(std::move(batch), result, steady_now());
      advance();
    });
  });
}

}  // namespace tandemq::kafka
