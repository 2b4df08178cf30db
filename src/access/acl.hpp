// Acl: a compiled ACL file in Mosquitto's syntax, with the rights to publish, subscribe and
// receive. Empty lines and lines that begin with '#' are skipped. The other lines are
//   user NAME                                       the rules that follow are NAME's
//   topic [read|write|readwrite|deny] FILTER        without a kind: readwrite
//   pattern [read|write|readwrite|deny] FILTER      for all clients; %c client id, %u user name
// and, as extensions,
//   topic subscribe FILTER, pattern subscribe FILTER    narrows what may be subscribed to
//   role NAME             the rules that follow, patterns too, apply to clients with this role
//   group NAME            the same for its members, which are
//   member NAME           a user of the group, a line each
//   roles NAME...         the user or the group above has these roles, wherever they are written
// Topic rules before the first user line apply only to anonymous clients. Order does not matter: a
// matching deny rule wins, then a rule that allows. Otherwise access is denied. A client's own
// rules, those of its groups and roles, and the patterns all have the same priority. Roles cannot
// be nested, so there are no cycles.
// Reads no files. Immutable; any thread. A check allocates memory only for names with '/'.
#pragma once

#include "access/rule_tree.hpp"
#include "base/result.hpp"

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

namespace tandemq {

enum class Action : std::uint8_t { publish, subscribe, receive };

struct Verdict {
  bool allowed = false;
  std::uint32_t line = 0;  // Of the rule that decided; 0: none did.
};

class Acl {
 public:
  // The error names the first line that is wrong, its text, and why.
  static Result<Acl> parse(std::string_view text);

  // publish needs a write rule, receive a read rule that matches the topic name. subscribe takes
  // a topic filter, also "$share/GROUP/FILTER", and is refused only if no read rule matches any
  // topic of the filter, or one deny rule matches all of them; what may not be read of the rest is
  // held back at delivery. A client with subscribe rules may subscribe only to filters that one of
  // them covers as a whole.
  //
  // A rule whose first level is a wildcard does not match topics that begin with '$'. A pattern
  // with %u does not apply to anonymous clients. A client id or user name with '/' expands to
  // several levels. If the client id or user name contains '+' or '#', global patterns allow
  // nothing, as in Mosquitto. If a deny pattern would need such a name, everything is denied.
  Verdict check(const PrincipalView& client, Action action, std::string_view topic) const;

  [[nodiscard]] bool has_role(std::string_view name) const { return roles_.contains(name); }
  // A rule's section ("role viewer", "user ann", "pattern") and its text, for display.
  struct RuleSource {
    std::string section;
    std::string text;
  };
  [[nodiscard]] RuleSource source_of(std::uint32_t line) const;
  // Explains why rules that seem to apply to this client do not. Empty if there are no such rules.
  [[nodiscard]] std::string explain_ignored_rules(const PrincipalView& client) const;

 private:
  // The first pattern that allows nothing to this client because of its names.
  [[nodiscard]] std::string explain_ignored_pattern(const PrincipalView& client) const;

  class Parser;
  struct User {
    RuleTree own;
    std::vector<std::uint32_t> shared;  // Of roles and groups, in shared_.
  };
  template <class Value>
  using ByName = std::unordered_map<std::string, Value, TextHash, std::equal_to<>>;

  // Those of the client, its groups and roles, without the patterns for all clients.
  template <class Use>
  void for_each_tree(const PrincipalView& client, Use use) const;
  // What the patterns for all clients say about this client: see check().
  static RuleHits without_unsafe_grants(RuleHits hits, const PrincipalView& client);

  RuleTree anonymous_;
  RuleTree patterns_;
  ByName<User> users_;
  std::vector<RuleTree> shared_;
  ByName<std::uint32_t> roles_;
  std::string text_;
};

}  // namespace tandemq
