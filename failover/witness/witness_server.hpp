// WitnessServer: the built-in witness. It accepts links from the nodes of any number of pairs, and
// responds to their requests from a WitnessStore. A node names its pair in the greeting, and proves
// that it has the key in witness.keys_dir/NAME.key. That file is read for each link, so a new pair
// needs no restart. Owned by serve_witness(); one io_context, one thread, which the disk blocks.
#pragma once

#include "base/os/entropy.hpp"
#include "base/result.hpp"
#include "failover/witness/witness_store.hpp"
#include "replication/peer_link.hpp"

#include <chrono>
#include <cstdint>
#include <list>
#include <set>
#include <string>
#include <vector>

#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>

namespace tandemq {

class WitnessServer {
 public:
  WitnessServer(asio::io_context& io, const std::string& data_dir, std::string keys_dir,
                const WitnessStore::Log& log);

  // Listens on "host:port". The error begins with the quoted address.
  Result<void> start(const std::string& address);
  [[nodiscard]] std::uint16_t port() const { return listener_.port(); }

 private:
  using Links = std::list<PeerLink>;

  void accept(asio::ip::tcp::socket socket);
  void limit_greetings();
  void on_frame(Links::iterator link, const Frame& frame);
  std::vector<std::string> keys_of(const std::string& pair);
  void log_refusal(const std::string& why);
  void tend();
  void schedule_tending();

  const std::string keys_dir_;
  const WitnessStore::Log log_;
  WitnessStore store_;
  Entropy entropy_;
  Links links_;                         // The oldest first.
  std::set<std::string> proven_hosts_;  // The addresses from which a link has ever opened.
  PeerListener listener_;
  asio::steady_timer timer_;
  std::chrono::steady_clock::time_point next_refusal_at_;  // Limits the lines in the log.
};

}  // namespace tandemq
