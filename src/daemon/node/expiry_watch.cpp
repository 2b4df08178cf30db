#include "daemon/node/expiry_watch.hpp"

#include "base/wire.hpp"
#include "bridge/bridge_files.hpp"
#include "config/shared_settings.hpp"
#include "daemon/node/problem_log.hpp"

#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace tandemq {
namespace {

constexpr Seconds kExpiryReadInterval = 60s;
constexpr Seconds kRenewalOverdue = Days(15);

// Only connected clients show which lists are needed, because a client may send its own CA.
void note_missing_lists(Problems& problems, const ClientTrust& trust, Instant wall_time,
                        Instant now) {
  constexpr std::string_view kFinding =
      "The revocation list of this CA is missing or not valid yet, so its connected devices "
      "cannot connect again";
  constexpr std::string_view kRemedy =
      "Add its current list to the listener's 'crl' file. Then run 'tandemqctl config reload'";
  for (const auto& [authority, start] : trust.list_starts())
    if (wall_time < start)
      problems.record({ProblemKind::tls_file_expired, authority, {}, kFinding, kRemedy, 0}, now);
}

void note_overdue_renewal(Problems& problems, const ListenerContext& files, Instant wall_time,
                          Instant now) {
  constexpr std::string_view kFinding = "The automatic renewal of this certificate is overdue";
  constexpr std::string_view kRemedy =
      "See 'journalctl -u tandemq-renew' on the primary, or run 'tandemqctl tls issue'";
  const bool is_renewable = files.summary.issuer.starts_with("CN=tandemq CA ") &&
                            std::chrono::round<Days>(files.validity) == kPairCertificateLifetime;
  const Milliseconds left = Instant{} + Seconds(files.expires_at_s) - wall_time;
  if (is_renewable && left < kPairRenewalLead - kRenewalOverdue)
    problems.record({ProblemKind::tls_file_expiring, files.certificate, {}, kFinding, kRemedy, 0},
                    now);
}

}  // namespace

void ExpiryWatch::poll(DiskGuard& disk, const State& state, Instant now) {
  if (reading_.valid()) {
    if (reading_.wait_for(0s) != std::future_status::ready) return;
    of_outgoing_ = reading_.get();
  }
  if (now < read_at_) return;
  read_at_ = now + kExpiryReadInterval;
  std::vector<std::string> texts;
  for (const auto& bridge : state.bridges()) texts.push_back(bridge.second.settings);
  const auto result = std::make_shared<std::promise<Expiries>>();
  reading_ = result->get_future();
  disk.run([result, texts = std::move(texts), cluster = config_.cluster_id, ca = config_.alert.ca] {
    Expiries all;
    add_expiries(all, Expiry::Kind::remote_ca, "alert.ca", ca);
    for (const std::string& text : texts)
      if (const auto bridges = parse_bridges(text, "", cluster))
        for (const BridgeSettings& bridge : *bridges) add_bridge_expiries(all, bridge);
    result->set_value(std::move(all));
  });
}

void ExpiryWatch::note(Problems& problems, const Certificates& listeners, Instant wall_time,
                       Instant now) const {
  for (const ProblemKind kind :
       {ProblemKind::certificate_expired, ProblemKind::certificate_expiring,
        ProblemKind::tls_file_expired, ProblemKind::tls_file_expiring})
    for (const Problem& problem : problems.open(kind)) problems.resolve(kind, problem.subject);
  note_certificates(problems, listeners.stats(wall_time), now);
  const auto record_due = [&](const Expiries& items) {
    for (const Expiry& item : items) {
      if (wall_time < item.lifetime.due_at()) continue;
      const ProblemKind kind = item.lifetime.until <= wall_time ? ProblemKind::tls_file_expired
                                                                : ProblemKind::tls_file_expiring;
      problems.record({kind, item.name, {}, item.finding(wall_time), item.remedy(), 0}, now);
    }
  };
  for (const auto& context : listeners.contexts()) {
    if (!context) continue;
    record_due(context->files().expiries);
    note_missing_lists(problems, context->trust(), wall_time, now);
    note_overdue_renewal(problems, context->files(), wall_time, now);
  }
  record_due(of_startup_);
  record_due(of_outgoing_);
}

std::string ExpiryWatch::report(const Certificates& listeners, Instant wall_time) const {
  std::string bytes;
  const auto add_due = [&](const Expiries& items) {
    for (const Expiry& item : items) {
      if (wall_time < item.lifetime.due_at()) continue;
      Writer writer(bytes);
      writer.u8(item.lifetime.until <= wall_time ? 1 : 0);
      // The names from startup_expiries() include the node.
      writer.varint_bytes(item.needs_restart ? item.name : config_.node_id + ": " + item.name);
      writer.varint_bytes(item.finding(wall_time));
      writer.varint_bytes(item.remedy());
    }
  };
  add_due(of_startup_);
  add_due(of_outgoing_);
  for (std::size_t i = 0; i < listeners.contexts().size(); ++i) {
    const bool is_on_both =
        i < config_.listeners.size() && is_shared(config_.listeners[i], config_);
    if (is_on_both || !listeners.contexts()[i]) continue;
    const ListenerContext& files = listeners.contexts()[i]->files();
    add_due(files.expiries);
    if (files.certificate.empty()) continue;
    const Instant end = Instant{} + Seconds(files.expires_at_s);
    add_due({Expiry{Expiry::Kind::own, files.certificate, {end - files.validity, end}}});
  }
  return bytes;
}

void ExpiryWatch::note_report(Problems& problems, std::string_view report, Instant now) {
  for (Reader reader(report); !reader.done();) {
    const ProblemKind kind =
        reader.u8() == 1 ? ProblemKind::tls_file_expired : ProblemKind::tls_file_expiring;
    const std::string_view name = reader.varint_bytes();
    const std::string_view finding = reader.varint_bytes();
    const std::string_view remedy = reader.varint_bytes();
    if (!reader.ok()) return;
    problems.record({kind, name, {}, finding, remedy, 0}, now);
  }
}

}  // namespace tandemq
