// Visits: when each client came, went and was refused lately, for `tandemqctl explain`. Messages
// leave no trace here and cannot push anything out, and neither can another client. The client that
// was quiet longest makes place for a new one. At most about 10 MB, 0.5 MB for 1,000 clients.
// Owned by the broker's BrokerContext, before that by the node; core thread.
#pragma once

#include "base/checksum.hpp"
#include "base/time.hpp"
#include "base/wire.hpp"
#include "broker/telemetry/history.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include <boost/intrusive/list.hpp>

namespace tandemq {

class ConnectionHistory {
 public:
  static constexpr std::size_t kClientsMax = 10'000;
  static constexpr std::size_t kBytesMax = 640;  // Of the events of a client: a dozen or so.
  static constexpr std::size_t kTextMax = 120;

  // `kind` is opened, resumed, refused, suspended or ended; `text` is an address or a reason.
  void add(std::string_view client_id, Instant at, HistoryKind kind, std::uint8_t detail,
           std::string_view text);
  // Oldest first.
  [[nodiscard]] std::vector<HistoryRow> of(std::string_view client_id) const;
  [[nodiscard]] std::size_t size() const { return clients_.size(); }
  [[nodiscard]] std::vector<std::string> client_ids() const;  // In no order.

  // ---- For the standby.
  void share_all() { unshared_ = by_change_.empty() ? nullptr : &by_change_.front(); }
  // Clients whose visits have changed since the last call, as many as fit.
  std::string take_unshared(std::size_t bytes_max);
  void apply_shared(ByteView clients);

 private:
  struct Client : boost::intrusive::list_base_hook<> {
    const std::string* id = nullptr;  // Its key in clients_.
    std::string events;               // Each: u64 at | u8 what | u8 detail | u8 size | text.
  };
  struct Hash {  // It throws nothing, so libstdc++ does not keep it with each client.
    std::size_t operator()(const std::string& client_id) const noexcept {
      return table_hash(client_id);
    }
  };
  Client& obtain(std::string_view client_id);
  void unlist(Client& client);
  void pass_unshared();

  std::unordered_map<std::string, Client, Hash> clients_;
  boost::intrusive::list<Client> by_change_;  // The quietest first.
  Client* unshared_ = nullptr;  // The standby lacks this one and all behind it. Null: none.
};

}  // namespace tandemq
