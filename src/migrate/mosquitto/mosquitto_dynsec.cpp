#include "migrate/mosquitto/mosquitto_dynsec.hpp"

#include "access/password_file.hpp"
#include "base/fmt.hpp"
#include "base/json.hpp"
#include "topic/name.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

namespace tandemq {
namespace {

constexpr std::string_view kDefaultRole = "mosquitto-default";

struct DynamicRule {
  std::string topic;
  bool allow = false;
};

struct DynamicRole {
  std::vector<DynamicRule> send;       // From the client to the broker.
  std::vector<DynamicRule> receive;    // From the broker to the client.
  std::vector<DynamicRule> subscribe;  // Includes subscribeLiteral, which grants the same topics.
  bool wildcards = true;               // Whether subscriptions may have wildcards.
};

bool flag_of(const Json& json, const char* key, bool otherwise) {
  const auto found = json.find(key);
  return found != json.end() && found->is_boolean() ? found->get<bool>() : otherwise;
}

// Returns an empty string if the key is missing or its value is not a string.
std::string string_in(const Json& json, const char* key) {
  const auto found = json.find(key);
  return found != json.end() && found->is_string() ? found->get<std::string>() : std::string();
}

const Json& list_of(const Json& json, const char* key) {
  static const Json kNone = Json::array();
  const auto found = json.find(key);
  return found != json.end() && found->is_array() ? *found : kNone;
}

// The ACL file has a rule on each line, so a line break would add a rule. Descriptions are not
// used.
bool has_line_break(const Json& json) {
  if (json.is_string()) return json.get_ref<const std::string&>().find('\n') != std::string::npos;
  if (!json.is_structured()) return false;
  for (const auto& item : json.items())
    if (!item.key().starts_with("text") && has_line_break(item.value())) return true;
  return false;
}

bool names_client(std::string_view topic) {
  return topic.find("%c") != std::string_view::npos || topic.find("%u") != std::string_view::npos;
}

// Returns whether a topic can match both filters. A pattern that names the client may match any.
bool can_overlap(std::string_view one, std::string_view other) {
  LevelsView first(one);
  LevelsView second(other);
  while (!first.at_end() && !second.at_end()) {
    const std::string_view a = first.next();
    const std::string_view b = second.next();
    if (a == "#" || b == "#" || names_client(a) || names_client(b)) return true;
    if (a != b && a != "+" && b != "+") return false;
  }
  return first.at_end() == second.at_end() || (!first.at_end() && first.next() == "#") ||
         (!second.at_end() && second.next() == "#");
}

class DynamicSecurity {
 public:
  MosquittoUsers translate(const Json& json) {
    const Json defaults = json.value("defaultACLAccess", Json::object());
    sends_ = flag_of(defaults, "publishClientSend", false);
    receives_ = flag_of(defaults, "publishClientReceive", false);
    subscribes_ = flag_of(defaults, "subscribe", false);
    for (const Json& client : list_of(json, "clients"))
      if (client.contains("encoded_password")) has_patterns_ = true;  // Since 2.1.
    for (const Json& role : list_of(json, "roles")) read_role(role);
    write_anonymous(json);
    write_role(std::string(kDefaultRole), default_role(), true);
    for (const auto& [name, role] : roles_) write_role(word_of(name), role, true);
    for (const Json& client : list_of(json, "clients")) write_client(client);
    for (const Json& group : list_of(json, "groups")) write_group(group);
    if (std::exchange(has_control_, false))
      note(
          "Rules for $CONTROL topics are left out: users and rules are administered with "
          "'tandemqctl passwd' and the ACL file.");
    return std::move(out_);
  }

 private:
  void note(std::string text) { out_.notes.push_back(std::move(text)); }
  void line(const std::string& text) { out_.rules += text + "\n"; }

  void read_role(const Json& json) {
    DynamicRole& role = roles_[string_in(json, "rolename")];
    role.wildcards = flag_of(json, "allowwildcardsubs", true);
    for (const Json& acl : list_of(json, "acls")) {
      const std::string type = string_in(acl, "acltype");
      const DynamicRule rule{string_in(acl, "topic"), flag_of(acl, "allow", false)};
      if (type.starts_with("unsubscribe")) continue;
      if (rule.topic.starts_with("$CONTROL")) {
        has_control_ = true;
      } else if (!is_valid_filter(rule.topic)) {
        note(fmt::format("A rule of the role '{}' is left out: '{}' is not a topic filter.",
                         string_in(json, "rolename"), rule.topic));
      } else if (type == "publishClientSend") {
        role.send.push_back(rule);
      } else if (type == "publishClientReceive") {
        role.receive.push_back(rule);
      } else if (type.starts_with("subscribe")) {
        role.subscribe.push_back(rule);
      }
    }
  }

  // Returns the rights of clients without a rule of their own.
  [[nodiscard]] DynamicRole default_role() const {
    DynamicRole role;
    if (sends_) role.send.push_back({"#", true});
    if (subscribes_) role.subscribe.push_back({"#", true});
    return role;
  }

  // Returns whether denying the topic revokes something that another rule or the default allows.
  [[nodiscard]] bool matters(const std::string& topic, bool by_default,
                             std::vector<DynamicRule> DynamicRole::*rules) const {
    return by_default || std::any_of(roles_.begin(), roles_.end(), [&](const auto& role) {
             const auto& list = role.second.*rules;
             return std::any_of(list.begin(), list.end(), [&](const DynamicRule& rule) {
               return rule.allow && can_overlap(rule.topic, topic);
             });
           });
  }

  void write_rule(const std::string& kind, const std::string& topic, bool shared) {
    const bool is_pattern = has_patterns_ && names_client(topic);
    if (is_pattern && !shared)
      return note(fmt::format(
          "The rule '{} {}' is left out for anonymous clients: it names the client.", kind, topic));
    line(fmt::format("{}{} {}", is_pattern ? "  pattern " : "  topic ", kind, topic));
  }

  void write_denials(const DynamicRole& role, const std::string& name, bool shared) {
    std::set<std::string> denied;
    const auto add = [&](const std::vector<DynamicRule>& rules, bool by_default,
                         std::vector<DynamicRule> DynamicRole::*allowed) {
      for (const DynamicRule& rule : rules)
        if (!rule.allow && matters(rule.topic, by_default, allowed)) denied.insert(rule.topic);
    };
    add(role.send, sends_, &DynamicRole::send);
    add(role.receive, subscribes_, &DynamicRole::subscribe);
    add(role.subscribe, subscribes_, &DynamicRole::subscribe);
    for (const std::string& topic : denied) {
      write_rule("deny", topic, shared);
      note(
          fmt::format("The role '{}' forbids '{}': clients with this role can neither publish nor "
                      "receive there now, whatever other rules allow.",
                      name, topic));
    }
  }

  void write_role(const std::string& name, const DynamicRole& role, bool shared) {
    if (shared) line("role " + name);
    for (const DynamicRule& rule : role.send)
      if (rule.allow) write_rule("write", rule.topic, shared);
    bool reads = false;
    if (!receives_)
      for (const DynamicRule& rule : role.receive)
        if (rule.allow) write_rule("read", rule.topic, shared), reads = true;
    bool subscribes = false;
    for (const DynamicRule& rule : role.subscribe) {
      if (!rule.allow) continue;
      if (!role.wildcards && has_wildcard(rule.topic)) {
        note(
            fmt::format("The role '{}' allows no wildcards in subscriptions. Its rule for '{}' is "
                        "left out; add a rule for each topic.",
                        name, rule.topic));
        continue;
      }
      if (receives_) write_rule("read", rule.topic, shared);
      write_rule("subscribe", rule.topic, shared);
      subscribes = true;
    }
    // Without any subscribe rule, every readable topic could be subscribed to.
    if (reads && !subscribes) line("  topic subscribe $none");
    write_denials(role, name, shared);
  }

  void write_anonymous(const Json& json) {
    const std::string name = string_in(json, "anonymousGroup");
    write_role("anonymous", default_role(), false);
    for (const Json& group : list_of(json, "groups"))
      if (!name.empty() && string_in(group, "groupname") == name)
        for (const std::string& role : role_names(group)) write_role(role, roles_[role], false);
  }

  [[nodiscard]] std::vector<std::string> role_names(const Json& json) const {
    std::vector<std::string> names;
    for (const Json& role : list_of(json, "roles"))
      if (const std::string name = string_in(role, "rolename"); roles_.contains(name))
        names.push_back(name);
    return names;
  }

  // Returns a unique name without spaces for a role or a group, as the ACL file requires.
  std::string word_of(const std::string& name) {
    std::string& word = words_[name];
    if (!word.empty()) return word;
    word = name.empty() ? "unnamed" : name;
    for (char& c : word)
      if (c == ' ' || c == '\t') c = '_';
    while (!used_.insert(word).second) word += '_';
    return word;
  }

  void write_roles(const Json& json) {
    std::string names = "  roles " + std::string(kDefaultRole);
    for (const std::string& role : role_names(json)) names += " " + word_of(role);
    line(names);
  }

  void write_client(const Json& client) {
    const std::string user = string_in(client, "username");
    if (flag_of(client, "disabled", false))
      return note(fmt::format("The user '{}' is disabled and left out.", user));
    if (const std::string id = string_in(client, "clientid"); !id.empty())
      return note(
          fmt::format("The user '{}' is left out, because it may use the client id '{}' only. If "
                      "it may use others too, add it with 'tandemqctl passwd set'.",
                      user, id));
    std::string hash = string_in(client, "encoded_password");
    if (hash.empty() && client.contains("iterations") && client["iterations"].is_number())
      hash = fmt::format("$7${}${}${}", client["iterations"].get<std::int64_t>(),
                         string_in(client, "salt"), string_in(client, "password"));
    const std::string entry = fmt::format("{}:{}", user, hash);
    const auto parsed = PasswordFile::parse(entry);
    if (!parsed || parsed->find(user) == nullptr)
      return note(
          fmt::format("The user '{}' is left out: it has no password that can be imported. Add it "
                      "with 'tandemqctl passwd set'.",
                      user));
    out_.passwords += entry + "\n";
    line("user " + user);
    write_roles(client);
  }

  void write_group(const Json& group) {
    line("group " + word_of("group " + string_in(group, "groupname")));
    write_roles(group);
    for (const Json& client : list_of(group, "clients"))
      if (const std::string user = string_in(client, "username"); !user.empty())
        line("  member " + user);
  }

  MosquittoUsers out_;
  std::map<std::string, DynamicRole> roles_;
  std::map<std::string, std::string> words_;
  std::set<std::string> used_ = {std::string(kDefaultRole)};
  bool sends_ = false;
  bool receives_ = false;
  bool subscribes_ = false;
  bool has_patterns_ = false;
  bool has_control_ = false;
};

}  // namespace

Result<MosquittoUsers> translate_dynamic_security(std::string_view json) {
  const auto parsed = parse_json(json);
  if (!parsed || !parsed->is_object()) return failure("it is not JSON");
  if (has_line_break(*parsed)) return failure("a name or a topic in it has a line break");
  return DynamicSecurity().translate(*parsed);
}

}  // namespace tandemq
