// Translates the file of Mosquitto's dynamic security plugin (2.0 and 2.1) into a password file and
// an ACL file. In Mosquitto the rule with the highest priority decides. Here a deny rule always
// wins, and forbids both publishing and receiving. The result may allow less, but never more. A
// pure function; any thread.
#pragma once

#include "base/result.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace tandemq {

struct MosquittoUsers {
  std::string passwords;
  std::string rules;
  std::vector<std::string> notes;  // One message for each item that differs or was left out.
};

// Translates the plugin's JSON file, and returns the content of a password file and an ACL file.
// Fails if the text is not a JSON object, or if a name or a topic contains a line break.
Result<MosquittoUsers> translate_dynamic_security(std::string_view json);

}  // namespace tandemq
