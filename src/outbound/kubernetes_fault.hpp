// KubernetesFault: the cause of a failed request to the Kubernetes API. Callers retry by the cause,
// and log a failure only when the cause changes. Plain values.
#pragma once

#include <cstdint>

namespace tandemq {

enum class KubernetesFault : std::uint8_t {
  credentials,   // The service account's files are unusable, or ca.crt does not verify the API.
  unreachable,   // There is no connection, or no response in time.
  overloaded,    // HTTP 429 or 5xx.
  unauthorized,  // HTTP 401: the token is rejected.
  forbidden,     // HTTP 403: a right is missing, or a policy forbids the change.
  missing,       // The API confirms that the object does not exist.
  conflict,      // The object has changed since it was read, so nothing was written.
  other,
};

// Returns whether the API itself is away, so that no setting or right of this pod is to blame.
constexpr bool is_outage(KubernetesFault fault) {
  return fault == KubernetesFault::unreachable || fault == KubernetesFault::overloaded;
}

}  // namespace tandemq
