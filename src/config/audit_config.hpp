// The audit.* settings, which say where the audit trail goes. Plain values, owned by a Config.
#pragma once

#include <string>

namespace tandemq {

struct AuditConfig {
  std::string destination = "none";  // none | stderr | journal | an absolute path
  std::string format = "json";       // json | text
};

}  // namespace tandemq
