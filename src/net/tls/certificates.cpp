#include "net/tls/certificates.hpp"

#include "config/admin_address.hpp"
#include "config/files.hpp"

#include <algorithm>
#include <utility>

namespace tandemq {
namespace {

constexpr std::int64_t kMsPerSecond = 1'000;

Result<std::shared_ptr<const TicketKeys>> make_ticket_keys(const Config& config) {
  if (config.replication.secret_file.empty()) return TicketKeys::random();
  const auto secret = read_secret(config.replication.secret_file);
  if (!secret) return failure("replication.secret_file: " + secret.error().text);
  return std::make_shared<const TicketKeys>(*secret);
}

bool has_certificate(const std::shared_ptr<const TlsContext>& context) {
  return context && !context->files().certificate.empty();
}

}  // namespace

Result<void> Certificates::load(const Config& config, const FileContents& contents) {
  std::vector<ListenerConfig> listeners = config.listeners;
  auto admin = parse_admin_address(config.admin_http);
  const bool has_admin = admin && admin->tls;
  if (has_admin) listeners.push_back(std::move(*admin));
  const bool any = std::any_of(listeners.begin(), listeners.end(),
                               [](const ListenerConfig& one) { return one.tls.has_value(); });
  if (any && !keys_) {
    auto keys = make_ticket_keys(config);
    if (!keys) return tl::unexpected(std::move(keys.error()));
    keys_ = std::move(*keys);
  }
  std::vector<std::string> addresses;
  std::vector<std::shared_ptr<const TlsContext>> contexts;
  for (const ListenerConfig& listener : listeners) {
    addresses.push_back(listener.url.substr(0, listener.url.find('?')));
    contexts.emplace_back();
    if (!listener.tls) continue;
    auto context = TlsContext::make(listener, keys_, contents);
    if (!context) return tl::unexpected(std::move(context.error()));
    contexts.back() = std::move(*context);
  }
  addresses_ = std::move(addresses);
  contexts_ = std::move(contexts);
  has_admin_ = has_admin;
  return {};
}

std::shared_ptr<SSL_CTX> Certificates::admin() const {
  if (!has_admin_) return nullptr;
  return {contexts_.back(), contexts_.back()->native()};
}

std::vector<std::string> Certificates::warnings() const {
  std::vector<std::string> warnings;
  for (const auto& context : contexts_)
    if (context) {
      const ListenerContext& files = context->files();
      if (!files.warning.empty()) warnings.push_back(files.warning);
      warnings.insert(warnings.end(), files.notes.begin(), files.notes.end());
    }
  return warnings;
}

std::vector<Json> Certificates::rows() const {
  std::vector<Json> rows;
  for (std::size_t i = 0; i < contexts_.size(); ++i) {
    if (!has_certificate(contexts_[i])) continue;
    const ListenerContext& files = contexts_[i]->files();
    rows.push_back({{"listener", addresses_[i]},
                    {"certificate", files.certificate},
                    {"key", files.key},
                    {"expires_at", files.expires_at_s * kMsPerSecond},
                    {"valid", files.warning.empty()}});
  }
  return rows;
}

std::vector<CertificateStats> Certificates::stats(Instant now) const {
  std::vector<CertificateStats> stats;
  for (std::size_t i = 0; i < contexts_.size(); ++i)
    if (has_certificate(contexts_[i])) {
      const ListenerContext& files = contexts_[i]->files();
      stats.push_back(
          {addresses_[i], Seconds(files.expires_at_s - now.ms / kMsPerSecond), files.validity});
    }
  return stats;
}

}  // namespace tandemq
