// ProviderKeys keeps the keys of an identity provider in the log and in the broker's Access
// (docs/guides/jwt.md). Only a primary fetches them. A worker runs each fetch, and validates the
// keys. Owned by Node; core thread.
//
// ConfigNote::provider_keys holds the line "ISSUER KEYS_URL" and a JWK Set, which is used only
// while the settings match that line. The note belongs to no version of the configuration, so a
// rollback cannot bring back a key that the provider has removed.
#pragma once

#include "access/access.hpp"
#include "access/key_schedule.hpp"
#include "base/os/worker_thread.hpp"
#include "server/core/log.hpp"
#include "server/core/primary.hpp"
#include "server/pair/node_settings.hpp"

#include <future>
#include <memory>
#include <string>
#include <string_view>

namespace tandemq {

class ProviderKeys {
 public:
  ProviderKeys(const NodeSettings& settings, const ConfigEntries& entries, Logger& log)
      : settings_(settings), entries_(entries), log_(log) {}
  ~ProviderKeys();  // Does not wait for a fetch.

  // Returns the Access of the settings, with the provider's keys if they apply.
  [[nodiscard]] std::shared_ptr<const Access> access();
  // Requests a fetch as soon as the rate limit allows one.
  void fetch_soon() { schedule_.is_requested = true; }
  // Parses the stored keys if they have changed. A standby calls this to prepare for a takeover.
  void load();
  // Starts a fetch if one is due, applies a finished one, and reports the problem token_keys. Call
  // it twice a second, but only while the log may grow.
  void poll(Primary& primary, Instant now);

 private:
  [[nodiscard]] std::string source() const;       // Returns the note's first line for the settings.
  [[nodiscard]] std::string_view stored() const;  // Returns the note, or "".
  [[nodiscard]] bool has_fetched() const;  // Returns whether the result of a fetch is waiting.
  // Stores the result of a finished fetch. Returns true if the keys have changed.
  bool record_fetch(Step& step);

  const NodeSettings& settings_;
  const ConfigEntries& entries_;
  Logger& log_;
  std::string note_;  // The note that keys_ come from.
  JwtKeys keys_;
  KeySchedule schedule_;
  std::string fault_;  // The error of the last fetch, or empty.
  std::future<Result<PublishedKeys>> fetching_;
  WorkerThread worker_;  // Starts with the first fetch.
};

}  // namespace tandemq
