// topic_rules: the rules in the member "acl" of a token or a login response, in EMQX's formats:
//   [{"permission":…,"action":…,"topic":…,"qos":[…],"retain":…}]  first match decides
//   {"pub":[…],"sub":[…],"all":[…]}                               all else is denied
// docs/guides/access-rules.md has their meaning. The compiled rules are stored in the log and are
// read in place: a u8 for unmatched topics, then for each topic four u8 (allows, is literal, the
// PacketVariants to publish and to subscribe) and the filter as varint bytes. Pure; any thread.
#pragma once

#include "access/acl.hpp"
#include "access/strict_json.hpp"

#include <string>
#include <string_view>

namespace tandemq {

// Compiles the member "acl" of `login`, or returns "" without one. The error is a clause.
Result<std::string> compile_topic_rules(const StrictJson& login);

// Decides by client.topic_rules and the ACL file, which may be null. A denial in either wins.
Verdict check_topic_rules(const Acl* acl, const PrincipalView& client, Action action,
                          std::string_view topic);

}  // namespace tandemq
