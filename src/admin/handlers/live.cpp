// Handlers that stream messages and protocol events as they happen.
#include "admin/handlers/ask.hpp"
#include "admin/handlers/handlers.hpp"
#include "admin/handlers/reports.hpp"
#include "mqtt/topic/name.hpp"

#include <memory>
#include <optional>
#include <utility>

namespace tandemq {
namespace {

// Keeps a subscription or a trace alive while its stream runs.
class LiveStream {
 public:
  // `end` runs on the core thread, and removes the subscription or trace.
  LiveStream(Runner& runner, std::shared_ptr<StreamBuffer> buffer, Runner::Closure end)
      : runner_(runner), buffer_(std::move(buffer)), end_(std::move(end)) {}
  ~LiveStream() { runner_.post(std::move(end_)); }
  LiveStream(const LiveStream&) = delete;
  LiveStream& operator=(const LiveStream&) = delete;

  StreamBuffer::Taken take() { return buffer_->take(kRowsWait); }
  void post(Runner::Closure closure) { runner_.post(std::move(closure)); }

 private:
  Runner& runner_;
  std::shared_ptr<StreamBuffer> buffer_;
  Runner::Closure end_;
};

// The acknowledgements that the in-process client still has to send to the broker.
struct PendingAcks {
  std::vector<mqtt::Ack> acks;
  bool page_taken = false;
};

// Returns false at the end of the stream.
bool append_row(const StreamItem& item, std::vector<Json>& rows, PendingAcks& pending) {
  if (const auto* arrived = std::get_if<ArrivedMessage>(&item)) {
    rows.push_back(to_json(*arrived));
    if (arrived->qos == mqtt::QoS::at_most_once) return true;
    const bool once = arrived->qos == mqtt::QoS::at_least_once;
    pending.acks.push_back(
        {once ? mqtt::PacketType::puback : mqtt::PacketType::pubrec, arrived->packet_id, {}, {}});
  } else if (const auto* event = std::get_if<TraceEvent>(&item)) {
    rows.push_back(to_json(*event));
  } else if (const auto* end = std::get_if<StreamEnd>(&item)) {
    if (!end->error.empty()) rows.push_back(Json{{"error", end->error}});
    return false;
  } else {
    pending.page_taken = true;
  }
  return true;
}

void send_acks(LiveStream& stream, ConnectionId id, PendingAcks pending) {
  if (pending.acks.empty() && !pending.page_taken) return;
  stream.post([id, pending = std::move(pending)](Primary& primary, Instant now) {
    for (const mqtt::Ack& ack : pending.acks) primary.step(Received{id, ack}, now);
    if (pending.page_taken) primary.step(SentAll{id}, now);
  });
}

RowSource rows_of(std::shared_ptr<LiveStream> stream, ConnectionId id) {
  return [stream = std::move(stream), id](std::vector<Json>& rows) {
    StreamBuffer::Taken taken = stream->take();
    PendingAcks pending;
    bool more = true;
    for (const StreamItem& item : taken.items) more = more && append_row(item, rows, pending);
    if (taken.omitted > 0) rows.push_back(Json{{"omitted", taken.omitted}});
    send_acks(*stream, id, std::move(pending));
    return more;
  };
}

bool is_filter(const std::string& filter) {
  if (!is_shared(filter)) return is_valid_filter(filter);
  const auto shared = split_shared(filter);
  return shared && is_valid_filter(shared->filter);
}

Result<RowSource> subscribe(const AdminContext& admin, const Json& arguments) {
  const auto filters = arguments["filter"].get<std::vector<std::string>>();
  for (const std::string& filter : filters)
    if (!is_filter(filter)) return failure("'{}' is not a topic filter.", filter);
  const auto qos = static_cast<mqtt::QoS>(arguments.value("qos", 0));
  const auto buffer = std::make_shared<StreamBuffer>();
  AdminStreams& streams = admin.streams;
  // Created first, so that the subscription is removed even if the call below times out.
  const auto id = std::make_shared<ConnectionId>();
  auto stream = std::make_shared<LiveStream>(admin.runner, buffer,
                                             [&streams, id](Primary& primary, Instant now) {
                                               streams.end_subscription(primary, now, *id);
                                             });
  const auto began =
      ask(admin.runner, [&streams, filters, qos, buffer, id](Primary& primary, Instant now) {
        return *id = streams.subscribe(primary, now, filters, qos, buffer);
      });
  if (!began) return tl::unexpected(began.error());
  return rows_of(std::move(stream), *began);
}

Trace::Subject subject_of(const std::string& name) {
  return name == "client"  ? Trace::Subject::client
         : name == "topic" ? Trace::Subject::topic
                           : Trace::Subject::address;
}

Result<RowSource> trace(const AdminContext& admin, const Json& arguments) {
  const Trace::Subject subject = subject_of(arguments["subject"].get<std::string>());
  const auto value = arguments["value"].get<std::string>();
  if (subject == Trace::Subject::topic && !is_valid_filter(value))
    return failure("'{}' is not a topic filter.", value);
  const auto buffer = std::make_shared<StreamBuffer>();
  AdminStreams& streams = admin.streams;
  const auto watch = std::make_shared<std::uint64_t>();
  auto stream = std::make_shared<LiveStream>(
      admin.runner, buffer,
      [&streams, watch](Primary& primary, Instant) { streams.end_trace(primary, *watch); });
  const auto began =
      ask(admin.runner, [&streams, subject, value, buffer, watch](Primary& primary, Instant) {
        return *watch = streams.start_trace(primary, subject, value, buffer);
      });
  if (!began) return tl::unexpected(began.error());
  return rows_of(std::move(stream), ConnectionId::none);
}

Result<Json> stop_traces(const AdminContext& admin, const Json& arguments) {
  std::optional<Trace::Subject> subject;
  if (arguments.contains("subject")) subject = subject_of(text_of(arguments, "subject"));
  std::optional<std::string> value;
  if (arguments.contains("value")) value = text_of(arguments, "value");
  const auto stopped =
      ask(admin.runner, [&streams = admin.streams, subject, value](Primary& primary, Instant) {
        return streams.end_traces(primary, subject, value);
      });
  if (!stopped) return tl::unexpected(stopped.error());
  return Json{{"stopped", *stopped}};
}

}  // namespace

void add_live_handlers(HandlerTable& table) {
  table.add("subscribe", subscribe);
  table.add("trace", trace);
  table.add("trace stop", stop_traces);
}

}  // namespace tandemq
