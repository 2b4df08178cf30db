// The settings audit.*: where the audit trail goes.
#pragma once

#include <string>

namespace tandemq {

struct AuditConfig {
  std::string destination = "none";  // none | stderr | journal | a path that begins with /
  std::string format = "json";       // json | text
};

}  // namespace tandemq
