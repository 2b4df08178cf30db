#include "server/core/connection_log.hpp"

#include "base/excerpt.hpp"

#include <string_view>
#include <utility>

namespace tandemq {
namespace {

constexpr std::uint32_t kLinesMax = 100;  // Per second.
constexpr Milliseconds kWarningInterval = 1s;

std::string_view address_of(const Connection& connection) {
  return connection.origin ? std::string_view(connection.origin->address) : "?";
}

}  // namespace

void ConnectionLog::connected(const Connection& connection, Instant now) {
  if (!log_->should_log(LogLevel::info) || !may_write(now)) return;
  log_->info("client '{}' connected from {} (MQTT {}, user '{}', keep alive {} s)",
             excerpt(connection.client_id), address_of(connection),
             mqtt::version_name(connection.version), excerpt(connection.user_name),
             connection.keep_alive_s);
}

void ConnectionLog::closed(const Connection& connection, const std::string& reason, Instant now) {
  if (!log_->should_log(LogLevel::info) || !may_write(now)) return;
  if (connection.client_id.empty()) {
    log_->info("connection from {} closed before it was accepted: {}", address_of(connection),
               excerpt(reason));
  } else {
    log_->info("client '{}' from {} disconnected: {}", excerpt(connection.client_id),
               address_of(connection), excerpt(reason));
  }
}

void ConnectionLog::warn(const AuditEvent& event, Instant now) {
  if (now - warned_at_ < kWarningInterval) {
    ++suppressed_warnings_;
    return;
  }
  warned_at_ = now;
  const std::uint32_t others = std::exchange(suppressed_warnings_, 0);
  if (others == 0) return log_->warn("{}", event.cause);
  log_->warn("{}; {} more such lines were not logged", event.cause, others);
}

bool ConnectionLog::may_write(Instant now) {
  if (now - second_ >= 1s) {
    second_ = now;
    count_ = 0;
    if (suppressed_ > 0) {
      log_->info("{} more clients connected or disconnected; only {} lines a second are logged",
                 suppressed_, kLinesMax);
    }
    suppressed_ = 0;
  }
  if (++count_ <= kLinesMax) return true;
  ++suppressed_;
  return false;
}

}  // namespace tandemq
