#include "daemon/node/standby_sinks.hpp"

#include "base/fmt.hpp"
#include "base/os/local_peer.hpp"
#include "mqtt/topic/name.hpp"

#include <unistd.h>

namespace tandemq {
namespace {

constexpr int kReportsPerPoll = 64;  // For each socket, because any local user can flood it.

}  // namespace

void StandbySinks::poll(const std::vector<ListenerConfig>& listeners, Instant now) {
  open_sockets(listeners);
  for (const auto& [port, socket] : sockets_) {
    for (int i = 0; socket && i < kReportsPerPoll; ++i) {
      auto received = receive_standby_report(socket);
      if (!received) break;
      on_report(std::move(*received), now);
    }
  }
  std::erase_if(reported_,
                [now](const auto& one) { return now - one.second.at >= kForgottenAfter; });
}

// Another node on this machine may have the same port at another address, so a failure is retried.
void StandbySinks::open_sockets(const std::vector<ListenerConfig>& listeners) {
  std::map<std::uint16_t, Descriptor> before = std::exchange(sockets_, {});
  for (const ListenerConfig& listener : listeners) {
    const std::uint16_t port = listener.port;
    if (!listener.unix_path.empty() || port == 0 || sockets_.contains(port)) continue;
    const bool is_new = !before.contains(port);
    Descriptor& socket = sockets_[port] = std::move(before[port]);
    if (socket) continue;
    if (auto opened = open_standby_reports(port)) {
      socket = std::move(*opened);
    } else if (is_new) {
      log_(fmt::format("the problems of sinks that use port {} are not shown on this standby: {}",
                       port, opened.error().text));
    }
  }
}

void StandbySinks::on_report(ReceivedStandbyReport received, Instant now) {
  StandbyReport& report = received.report;
  if (!is_trusted(received.uid, now)) {
    if (!std::exchange(has_logged_stranger_, true))
      log_(fmt::format("ignored the report of a sink with the user id {}: run sinks as the user {}",
                       received.uid, kSinkUser));
  } else if (report.problem.empty()) {
    reported_.erase(report.client_id);
  } else if (reported_.size() < kProblemsMax || reported_.contains(report.client_id)) {
    reported_[report.client_id] = {std::move(report.problem), now};
  }
}

bool StandbySinks::is_trusted(std::uint32_t uid, Instant now) {
  if (uid == 0 || uid == ::geteuid() || uid == sink_uid_) return true;
  // The package of a sink may have added its user since the last lookup.
  if (now < next_lookup_) return false;
  next_lookup_ = now + kStandbyReportInterval;
  sink_uid_ = uid_in_passwd(kSinkUser);
  return uid == sink_uid_;
}

void StandbySinks::close() {
  sockets_.clear();
  reported_.clear();
}

SinkProblems StandbySinks::problems() const {
  SinkProblems all;
  for (const auto& [client_id, one] : reported_) all.emplace(client_id, one.problem);
  return all;
}

}  // namespace tandemq
