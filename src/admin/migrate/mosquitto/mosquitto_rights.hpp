// Converts the ordered rules of one client of Mosquitto's dynamic security plugin into rules of an
// ACL file. In the plugin, the first matching rule decides. In an ACL file, a deny rule always
// wins, and forbids both publishing and receiving. So the order is resolved here, and a deny rule
// remains only where it cuts a hole into a later grant. Pure; any thread.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace tandemq {

struct OrderedRule {
  std::string filter;
  bool allows = false;
  // Whether Mosquitto's ACL file has this grant. That file is copied, so the grant cannot be
  // omitted.
  bool is_copied = false;
};

struct OrderedRights {
  std::vector<OrderedRule> send;       // From the client to the broker.
  std::vector<OrderedRule> receive;    // From the broker to the client.
  std::vector<OrderedRule> subscribe;  // A rule matches the filters that it covers completely.
  bool has_patterns = false;           // Whether the levels %c and %u stand for the client's names.
};

struct ResolvedRights {
  std::string rules;                  // Lines of an ACL file.
  std::vector<std::string> narrowed;  // The denied filters in which Mosquitto allowed something.
};

// Returns the filter with '+' in place of each level that contains %c or %u.
std::string with_any_client(std::string_view filter);

// Returns rules that allow the same topics as `rights`, except those in `narrowed`.
ResolvedRights resolve_rights(const OrderedRights& rights);

}  // namespace tandemq
