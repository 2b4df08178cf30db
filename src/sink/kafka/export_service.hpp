// ExportService performs the decisions of an Exporter: on the broker's connection, and with a
// Producer on a thread of its own, because librdkafka blocks. Owned by the KafkaService, and used
// on the main thread.
#pragma once

#include "base/os/worker_thread.hpp"
#include "sink/kafka/exporter.hpp"
#include "sink/kafka/incident.hpp"
#include "sink/kafka/kafka_settings.hpp"
#include "sink/kafka/rdkafka_producer.hpp"
#include "sink/kafka/wake_timer.hpp"
#include "sink/sink_link.hpp"

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include <asio/io_context.hpp>

namespace tandemq::kafka {

class ExportService {
 public:
  // `changed` is called after each event, with the new incidents.
  ExportService(asio::io_context& io, const Settings& settings, SinkLink& link,
                std::function<void(std::vector<Incident>&&)> changed);

  void start(const Names& names);  // Call it when the link has its session.
  void on_disconnected();
  void on_messages(std::vector<SinkMessage>&& messages);
  void on_confirmed();

  // Returns why messages wait, or an empty text.
  [[nodiscard]] std::string problem() const;
  [[nodiscard]] const Exporter& exporter() const { return exporter_; }

 private:
  void advance();
  void open();
  void write(Transaction&& transaction);

  asio::io_context& io_;
  const Settings& settings_;
  SinkLink& link_;
  const std::function<void(std::vector<Incident>&&)> changed_;
  Exporter exporter_;
  Names names_;
  WakeTimer timer_;
  Instant busy_since_ = Instant::never();  // The start of the running job of the worker.
  std::unique_ptr<Producer> producer_;     // Only the worker thread uses it.
  WorkerThread worker_;                    // The last member, so that it stops first.
};

}  // namespace tandemq::kafka
