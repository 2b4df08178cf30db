#include "ctl/remote_probes.hpp"

#include "failover/etcd_witness.hpp"
#include "replication/follower_key.hpp"
#include "replication/peer_link.hpp"

#include <chrono>
#include <optional>
#include <utility>

#include <asio/io_context.hpp>
#include <openssl/rand.h>

namespace tandemq {
namespace {

constexpr std::uint32_t kRemoteProbe_ms = 3'000;
constexpr std::chrono::seconds kSiteProbeTimeout{10};

// A node refuses a caller that says it is a primary, and names its own term in the refusal.
Result<Term> ask_term(asio::io_context& io, PeerLink& link) {
  Result<Term> term = failure("it does not respond");
  PeerLink::Handlers handlers;
  handlers.opened = [&link] {
    Hello hello;
    hello.is_primary = true;
    link.send(hello);
  };
  handlers.frame = [&](Frame&& frame) {
    if (const auto* refused = std::get_if<Refused>(&frame)) term = refused->term;
    link.close();
    io.stop();
  };
  handlers.closed = [&](const std::string& why, bool) {
    term = failure(why);
    io.stop();
  };
  link.start(std::move(handlers));
  io.restart();
  io.run_for(kSiteProbeTimeout);
  return term;
}

Result<asio::ip::tcp::socket> dial_once(asio::io_context& io, PeerDialler& dialler,
                                        const std::string& address) {
  Result<asio::ip::tcp::socket> outcome = failure("'" + address + "' does not respond");
  dialler.dial(address, kRemoteProbe_ms, [&](Result<asio::ip::tcp::socket> socket) {
    outcome = std::move(socket);
    io.stop();
  });
  io.run();
  return outcome;
}

}  // namespace

// A swap that no revision allows changes nothing, returns the record, and needs the right to write.
Result<WitnessEntry> probe_witness(const Config& config) {
  asio::io_context io;
  const auto witness = make_witness(io, config, kRemoteProbe_ms);
  if (!witness) return tl::unexpected(witness.error());
  Result<WitnessEntry> entry = failure("The witness does not answer.");
  const WitnessRecord unused = first_record({config.node_id, 0, {}}, {}, config.replication.mode);
  (*witness)->swap(UINT64_MAX, unused, [&](const WitnessOutcome& outcome) {
    if (const auto* conflict = std::get_if<WitnessConflict>(&outcome)) entry = conflict->entry;
    if (const auto* unknown = std::get_if<WitnessUnknown>(&outcome))
      entry = failure("This machine cannot write to the witness: " + unknown->why);
    io.stop();
  });
  io.run();
  return entry;
}

Result<bool> probe_port(const std::string& address) {
  asio::io_context io;
  PeerDialler dialler(io);
  const auto socket = dial_once(io, dialler, address);
  if (!socket && !dialler.was_refused()) return tl::unexpected(socket.error());
  return socket.has_value();
}

Result<Term> probe_site(const Config& config, const std::string& address) {
  const auto keys = load_follower_keys(config);
  if (!keys) return tl::unexpected(keys.error());
  const auto tls = make_peer_context(config.replication);
  if (!tls) return tl::unexpected(tls.error());
  Result<Term> term;
  for (const std::string& key : *keys) {
    std::string nonce(kNonceBytes, '\0');
    if (RAND_bytes(reinterpret_cast<unsigned char*>(nonce.data()), kNonceBytes) != 1)
      return failure("OpenSSL has no random bytes");
    asio::io_context io;
    PeerDialler dialler(io);
    auto socket = dial_once(io, dialler, address);
    if (!socket) return tl::unexpected(socket.error());
    PeerLink link(std::move(*socket), *tls, Channel::Side::dialler,
                  {config.cluster_id, config.node_id, key, nonce}, kRemoteProbe_ms);
    term = ask_term(io, link);
    if (term) break;
  }
  return term;
}

}  // namespace tandemq
