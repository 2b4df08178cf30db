// ConnectionHistory records when each client recently connected, disconnected or was refused, for
// `tandemqctl explain`. Each client has its own space, so neither messages nor other clients'
// events push anything out. A new client replaces the least recently active one. It takes 0.5 MB
// for 1,000 clients and at most about 10 MB. Part of ClientNotes; core thread.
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
  static constexpr std::size_t kBytesMax = 640;  // The space for one client, about a dozen events.
  static constexpr std::size_t kTextMax = 120;

  // Records an event. `kind` is opened, resumed, refused, suspended or ended; `text` is an address
  // or a reason.
  void add(std::string_view client_id, Instant at, HistoryKind kind, std::uint8_t detail,
           std::string_view text);
  // Returns the events of the client, oldest first.
  [[nodiscard]] std::vector<HistoryRow> of(std::string_view client_id) const;
  [[nodiscard]] std::size_t size() const { return clients_.size(); }
  // Returns the ids of all recorded clients, unordered.
  [[nodiscard]] std::vector<std::string> client_ids() const;

  // Marks all clients as changed, so that a new standby gets them.
  void share_all() { unshared_ = by_change_.empty() ? nullptr : &by_change_.front(); }
  // Returns about `bytes_max` bytes of the client histories that the standby lacks, serialized, and
  // marks them as sent. The result is empty if there are none.
  std::string take_unshared(std::size_t bytes_max);
  // Stores the result of the primary's take_unshared(). Ignores malformed data.
  void apply_shared(ByteView clients);

 private:
  struct Client : boost::intrusive::list_base_hook<> {
    const std::string* id = nullptr;  // The client's key in clients_.
    std::string events;  // Each event is: u64 at | u8 kind | u8 detail | u8 size | text.
  };
  struct Hash {  // It is noexcept, so libstdc++ does not store the hash with each client.
    std::size_t operator()(const std::string& client_id) const noexcept {
      return table_hash(client_id);
    }
  };
  Client& obtain(std::string_view client_id);
  void unlist(Client& client);
  void pass_unshared();

  std::unordered_map<std::string, Client, Hash> clients_;
  boost::intrusive::list<Client> by_change_;  // The least recently changed client comes first.
  Client* unshared_ = nullptr;                // The first client that the standby lacks, or null.
};

}  // namespace tandemq
