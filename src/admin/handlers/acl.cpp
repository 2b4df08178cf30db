// The handler of `acl test`, which evaluates the active access rules for a client.
#include "access/access.hpp"
#include "admin/handlers/ask.hpp"
#include "admin/handlers/handlers.hpp"
#include "base/text.hpp"
#include "broker/clients/denied_subscriptions.hpp"
#include "topic/name.hpp"

#include <string>
#include <utility>
#include <vector>

namespace tandemq {
namespace {

struct AclQuery {
  Action action{};
  std::string topic;
  std::string client_id;
  std::string user;
  std::vector<std::string> roles;
  bool uses_client_login = false;  // Use the user and roles of the client's session.
  std::string listener;            // Empty for the client's current listener.
};

// Finds a listener by its port, or by its URL without parameters.
const ListenerConfig* find_listener(const Config& config, std::string_view name) {
  for (const ListenerConfig& one : config.listeners)
    if (name == std::string_view(one.url).substr(0, one.url.find('?')) ||
        name == std::to_string(one.port))
      return &one;
  return nullptr;
}

Result<Json> check_rules(const BrokerContext& context, AclQuery query) {
  const Session* session = context.state.find_session(query.client_id);
  const Connection* connection =
      session == nullptr ? nullptr : context.clients.connections.of(session->id);
  if (query.uses_client_login && session != nullptr) query.user = session->user_name;
  if (query.uses_client_login && connection != nullptr)
    query.roles = connection->login_details().roles;
  PrincipalView client{query.client_id, query.user, query.roles};
  if (query.uses_client_login && session != nullptr)
    client.is_operator = identity_of(*session, connection).is_operator;
  if (connection != nullptr) client.listener = connection->origin->listener_number;
  const auto& listeners = context.policy.config.listeners;
  if (!query.listener.empty()) {
    const ListenerConfig* named = find_listener(context.policy.config, query.listener);
    if (named == nullptr)
      return failure(
          "No listener is '{}'. Name one by its port or its URL, as 'tandemqctl config show' lists "
          "them.",
          query.listener);
    client.listener = static_cast<std::uint16_t>(named - listeners.data() + 1);
  }
  if (client.listener == 0 && context.policy.access->rules_differ())
    return failure("The listeners have different rules: name one with --listener=PORT.");
  const Acl* const acl = context.policy.access->acl(client.listener);
  const Verdict verdict = context.policy.access->check(client, query.action, query.topic);
  Json json{{"allowed", verdict.allowed}};
  if (!query.user.empty()) json["user"] = query.user;
  if (!query.roles.empty()) json["roles"] = join(query.roles, ",");
  if (context.policy.access->rules_differ() && client.listener > 0) {
    const std::string& url = listeners[client.listener - 1U].url;
    json["listener"] = url.substr(0, url.find('?'));
  }
  if (acl == nullptr) {
    json["reason"] =
        "There is no auth.acl_file: every client may publish and subscribe to everything.";
  } else if (client.is_operator) {
    json["reason"] = "Access rules do not apply to the bridges of this broker or to tandemqctl.";
  } else if (verdict.line == 0) {
    const std::string left_out = acl->explain_ignored_rules(client);
    json["reason"] = "No rule allows it." + (left_out.empty() ? "" : " " + left_out);
  } else {
    const Acl::RuleSource place = acl->source_of(verdict.line);
    json["rule"] = place.text;
    json["section"] = place.section;
    json["line"] = verdict.line;
    json["reason"] = verdict.allowed ? "This rule allows it, and none denies it."
                                     : "This rule denies it, whatever others allow.";
  }
  return json;
}

Result<Json> test_acl(const AdminContext& admin, const Json& arguments) {
  AclQuery query;
  const std::string action = text_of(arguments, "action");
  query.action = action == "publish"     ? Action::publish
                 : action == "subscribe" ? Action::subscribe
                                         : Action::receive;
  query.topic = text_of(arguments, "topic");
  const bool is_filter = query.action == Action::subscribe;
  const auto shared = split_shared(query.topic);
  const bool is_valid = is_filter ? is_valid_filter(shared ? shared->filter : query.topic)
                                  : is_valid_name(query.topic);
  if (!is_valid) return failure("'{}' is not a topic{}", query.topic, is_filter ? " filter." : ".");
  query.client_id = text_of(arguments, "client");
  query.user = text_of(arguments, "user");
  query.roles = split_words(text_of(arguments, "roles"), ",");
  query.listener = text_of(arguments, "listener");
  query.uses_client_login = !arguments.contains("user") && !arguments.contains("roles");
  return ask(admin.runner, [query](Primary& primary, Instant) {
    return check_rules(primary.broker().context(), query);
  });
}

}  // namespace

void add_acl_handlers(HandlerTable& table) {
  table.add("acl test", test_acl);
}

}  // namespace tandemq
