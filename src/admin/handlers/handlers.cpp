#include "admin/handlers/handlers.hpp"

#include "admin/handlers/ask.hpp"
#include "admin/handlers/reports.hpp"
#include "base/version.hpp"
#include "broker/operate.hpp"
#include "core/clock.hpp"
#include "core/disk_guard.hpp"
#include "diagnostics/inspect.hpp"
#include "os/process_limits.hpp"
#include "topic/name.hpp"

#include <algorithm>
#include <array>
#include <optional>
#include <utility>

namespace tandemq {
namespace {

tl::unexpected<Error> no_session(const std::string& client_id) {
  return failure("There is no session of a client '" + client_id + "'.");
}

tl::unexpected<Error> not_connected(const std::string& client_id) {
  return failure("No client '" + client_id + "' is connected.");
}

// "mqtt on port 1883, mqtts on port 8883"
std::string listeners_of(const Config& config) {
  std::string text;
  for (const ListenerConfig& one : config.listeners)
    text += (text.empty() ? "" : ", ") + one.scheme + " on " +
            (one.unix_path.empty() ? "port " + std::to_string(one.port) : one.unix_path);
  return text;
}

Result<Json> show_status(const CommandCallbacks& callbacks) {
  auto replication = callbacks.replication();
  if (!replication) return replication;
  Json status{{"version", kVersion}};
  status.update(*replication);
  if (status["role"] == "primary") {
    const auto seen = ask(callbacks.runner, [](Primary& primary, Instant now) {
      return inspect_status(primary.broker().context(), now);
    });
    if (!seen) return tl::unexpected(seen.error());
    status.update(to_json(*seen));
  }
  if (const auto config = callbacks.config()) {
    status["listeners"] = listeners_of(*config);
    status["max_queued_messages"] = config->limits.max_queued_messages;
    status["disk"] = {{"free_bytes", free_disk_bytes(config->data_dir)},
                      {"low_bytes", config->store.low_bytes}};
  }
  status["memory_bytes"] = resident_bytes();
  status["process"] = {{"max_open_files", open_files_max()}};
  if (const auto raw = may_send_raw()) status["process"]["net_raw"] = *raw;
  return status;
}

Result<Json> show_client(const CommandCallbacks& callbacks, const std::string& client_id) {
  const auto report = ask(callbacks.runner, [client_id](Primary& primary, Instant) {
    return inspect_client(primary.broker().context(), client_id);
  });
  if (!report) return tl::unexpected(report.error());
  if (!*report) return not_connected(client_id);
  return to_json(**report);
}

Result<Json> show_session(const CommandCallbacks& callbacks, const std::string& client_id) {
  const auto report = ask(callbacks.runner, [client_id](Primary& primary, Instant) {
    return inspect_session(primary.broker().context(), client_id);
  });
  if (!report) return tl::unexpected(report.error());
  if (!*report) return no_session(client_id);
  return to_json(**report);
}

Result<Json> kick_client(const CommandCallbacks& callbacks, const std::string& client_id) {
  const auto kicked = change(callbacks.runner, callbacks.streams,
                             [client_id](Step& step) { return kick(step, client_id); });
  if (!kicked) return tl::unexpected(kicked.error());
  if (!*kicked) return not_connected(client_id);
  return Json{{"kicked", client_id}};
}

Result<Json> end_session_of(const CommandCallbacks& callbacks, const std::string& client_id) {
  const auto deleted = change(callbacks.runner, callbacks.streams,
                              [client_id](Step& step) { return delete_session(step, client_id); });
  if (!deleted) return tl::unexpected(deleted.error());
  if (!*deleted) return no_session(client_id);
  return Json{{"deleted", client_id}};
}

Result<Json> get_retained(const CommandCallbacks& callbacks, const std::string& topic) {
  const auto message = ask(callbacks.runner, [topic](Primary& primary, Instant) {
    return primary.broker().state().find_retained(topic);
  });
  if (!message) return tl::unexpected(message.error());
  if (!*message) return failure("No message is retained under '" + topic + "'.");
  Json json = retained_json(**message);
  put_payload(json, "payload", (*message)->payload);
  return json;
}

Result<Json> clear_retained(const CommandCallbacks& callbacks, const std::string& filter) {
  if (!is_valid_filter(filter)) return failure("'" + filter + "' is not a topic filter.");
  struct Page {
    TopicCursor cursor;
    std::size_t count = 0;
  };
  Page page;
  std::size_t count = 0;
  while (!page.cursor.done) {
    auto next = change(callbacks.runner, callbacks.streams, [filter, page](Step& step) {
      Page further = page;
      further.count = delete_retained(step, filter, further.cursor);
      return further;
    });
    if (!next) return tl::unexpected(next.error());
    page = std::move(*next);
    count += page.count;
  }
  return Json{{"deleted", count}};
}

Result<Json> show_queue(const CommandCallbacks& callbacks, const std::string& client_id) {
  struct Seen {
    std::optional<SessionReport> session;
    std::vector<DeliveryReport> oldest;
    LimitsConfig limits;
  };
  auto seen = ask(callbacks.runner, [client_id](Primary& primary, Instant) {
    const BrokerContext& context = primary.broker().context();
    Seen all{inspect_session(context, client_id), {}, context.policy.config.limits};
    if (all.session) all.oldest = peek_queue(*context.state.find_session(client_id), 0, 1);
    return all;
  });
  if (!seen) return tl::unexpected(seen.error());
  if (!seen->session) return no_session(client_id);
  Json json{{"client", client_id},
            {"connected", seen->session->connected},
            {"inflight", seen->session->inflight_count},
            {"queued", seen->session->queued_count},
            {"queued_bytes", seen->session->queued_bytes},
            {"max_messages", seen->limits.max_queued_messages},
            {"max_bytes", seen->limits.max_queued_bytes}};
  read_missing(callbacks, seen->oldest);
  const bool known = !seen->oldest.empty() && seen->oldest.front().message;
  if (known) json["oldest_at"] = seen->oldest.front().message->published_at.ms;
  return json;
}

Result<Json> purge(const CommandCallbacks& callbacks, const std::string& client_id) {
  std::size_t purged = 0;
  std::size_t page = kOperatePage;
  // What comes meanwhile is not waited for.
  const auto report = ask(callbacks.runner, [client_id](Primary& primary, Instant) {
    return inspect_session(primary.broker().context(), client_id);
  });
  if (!report) return tl::unexpected(report.error());
  if (!*report) return no_session(client_id);
  while (page == kOperatePage && purged < (*report)->queued_count) {
    const auto next = change(callbacks.runner, callbacks.streams, [client_id](Step& step) {
      return purge_queue(step, client_id).value_or(0);
    });
    if (!next) return tl::unexpected(next.error());
    page = *next;
    purged += page;
  }
  return Json{{"purged", purged}};
}

Result<Json> publish(const CommandCallbacks& callbacks, const Json& arguments) {
  Result<std::string> payload = take_payload(arguments, "payload");
  if (!payload) return tl::unexpected(payload.error());
  Message message;
  message.topic = text_of(arguments, "topic");
  message.payload = std::move(*payload);
  message.qos = static_cast<mqtt::QoS>(arguments.value("qos", 0));
  message.retain = arguments.value("retain", false);
  message.publisher = "tandemqctl";
  const auto expiry = arguments.find("expiry");
  const std::int64_t expiry_s = expiry == arguments.end() ? -1 : expiry->get<std::int64_t>();
  const auto routed = change(callbacks.runner, callbacks.streams, [message, expiry_s](Step& step) {
    Message own = message;
    if (expiry_s >= 0) own.expires_at = step.now + Seconds(expiry_s);
    return publish_message(step, std::move(own));
  });
  if (!routed) return tl::unexpected(routed.error());
  if (!*routed) return tl::unexpected(routed->error());
  switch (**routed) {
    case Routed::no_subscribers:
      return Json{{"result", "to no subscriber"}};
    case Routed::partly_dropped:
      return failure("Published, but the queue of a receiver is full: see 'tandemqctl drops'.");
    case Routed::delivered:
    case Routed::queue_full:
    case Routed::disk_full:
      break;
  }
  return Json{{"result", "to its subscribers"}};
}

std::optional<Trace::Subject> subject_of(const Json& arguments) {
  const std::string name = text_of(arguments, "subject");
  if (name == "client") return Trace::Subject::client;
  if (name == "topic") return Trace::Subject::topic;
  if (name == "address") return Trace::Subject::address;
  return std::nullopt;
}

Result<Json> stop_traces(const CommandCallbacks& callbacks, const Json& arguments) {
  std::optional<std::string> value;
  if (arguments.contains("value")) value = text_of(arguments, "value");
  const auto stopped =
      ask(callbacks.runner,
          [&streams = callbacks.streams, subject = subject_of(arguments), value](
              Primary& primary, Instant) { return streams.end_traces(primary, subject, value); });
  if (!stopped) return tl::unexpected(stopped.error());
  return Json{{"stopped", *stopped}};
}

Result<Json> log_level(const CommandCallbacks& callbacks, const Json& arguments) {
  if (arguments.contains("level")) callbacks.set_log_level(text_of(arguments, "level"));
  return Json{{"level", callbacks.log_level()}};
}

}  // namespace

void add_record_handlers(const CommandCallbacks& callbacks, CommandHandlers& handlers) {
  // A command that is about one thing, which its argument names.
  const auto about = [&](const char* command, const char* argument,
                         Result<Json> (*run)(const CommandCallbacks&, const std::string&)) {
    handlers.records[command] = [callbacks, argument, run](const Json& arguments) {
      return run(callbacks, text_of(arguments, argument));
    };
  };
  about("clients show", "client", show_client);
  about("clients kick", "client", kick_client);
  about("sessions show", "client", show_session);
  about("sessions delete", "client", end_session_of);
  about("retained get", "topic", get_retained);
  about("retained delete", "filter", clear_retained);
  about("queue show", "client", show_queue);
  about("queue purge", "client", purge);
  handlers.records["status"] = [callbacks](const Json&) { return show_status(callbacks); };
  handlers.records["witness show"] = [callbacks](const Json&) { return callbacks.witness(false); };
  handlers.records["witness init"] = [callbacks](const Json&) { return callbacks.witness(true); };
  handlers.records["witness suspend"] = [callbacks](const Json&) {
    return callbacks.leave_witness();
  };
  handlers.records["witness repair"] = [callbacks](const Json&) { return callbacks.witness(true); };
  handlers.records["console"] = [callbacks](const Json& a) { return callbacks.console(a); };
  handlers.records["publish"] = [callbacks](const Json& a) { return publish(callbacks, a); };
  handlers.records["trace stop"] = [callbacks](const Json& a) { return stop_traces(callbacks, a); };
  handlers.records["log level"] = [callbacks](const Json& a) { return log_level(callbacks, a); };
}

namespace {

// Commands whose answers already have wall time, or have a key like tables_at, which is a position.
constexpr std::array<std::string_view, 3> kNoLogTime = {"backup stream", "store info", "tls list"};

void put_wall_time(Json& json) {
  if (json.is_array())
    for (Json& one : json) put_wall_time(one);
  if (!json.is_object()) return;
  for (auto& [key, value] : json.items()) {
    const bool is_time = key == "at" || key == "since" || key.ends_with("_at");
    if (is_time && value.is_number_integer()) {
      value = wall_ms(value.get<std::int64_t>());
    } else {
      put_wall_time(value);
    }
  }
}

RecordHandler in_wall_time(RecordHandler handler) {
  return [handler = std::move(handler)](const Json& arguments) {
    Result<Json> record = handler(arguments);
    if (record && wall_ms(0) != 0) put_wall_time(*record);
    return record;
  };
}

RowsHandler in_wall_time(RowsHandler handler) {
  return [handler = std::move(handler)](const Json& arguments) -> Result<RowSource> {
    auto source = handler(arguments);
    if (!source) return source;
    return [source = std::move(*source)](std::vector<Json>& rows) {
      const bool goes_on = source(rows);
      if (wall_ms(0) != 0)
        for (Json& row : rows) put_wall_time(row);
      return goes_on;
    };
  };
}

template <class Handlers>
void put_in_wall_time(Handlers& handlers) {
  for (auto& [name, handler] : handlers)
    if (std::find(kNoLogTime.begin(), kNoLogTime.end(), name) == kNoLogTime.end())
      handler = in_wall_time(std::move(handler));
}

}  // namespace

CommandHandlers make_command_handlers(const CommandCallbacks& callbacks) {
  CommandHandlers handlers;
  add_record_handlers(callbacks, handlers);
  add_list_handlers(callbacks, handlers);
  add_role_handlers(callbacks, handlers);
  add_live_handlers(callbacks, handlers);
  add_store_handlers(callbacks, handlers);
  add_explain_handler(callbacks, handlers);
  add_transfer_handlers(callbacks, handlers);
  add_acl_handlers(callbacks, handlers);
  add_vip_handler(callbacks, handlers);
  add_diverged_handlers(callbacks, handlers);
  add_bridge_handlers(callbacks, handlers);
  add_problem_handlers(callbacks, handlers);
  put_in_wall_time(handlers.records);
  put_in_wall_time(handlers.rows);
  return handlers;
}

}  // namespace tandemq
