// Roster lists the clients that are connected, or were when an outage began, including those with
// clean sessions. The standby and a file have copies, so the next primary knows whom to expect. A
// roll call makes all connected clients *awaited*. Those that stay away become *missing*, until
// they return or are forgotten.
//
// A client with a generated id and no session returns under another id. So a new client of the same
// *family* (host, user and prefix of the id) stands in for an absent one. A client usually takes 30
// bytes more than its id. Pure; owned by OutageWatch; core thread. All times are log time.
#pragma once

#include "base/packed_map.hpp"
#include "base/time.hpp"
#include "base/wire.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace tandemq {

// Returns the family of a client without a session, or 0 if its id does not look generated.
std::uint32_t client_family(std::string_view client_id, std::string_view host,
                            std::string_view user);

class Roster {
 public:
  static constexpr Milliseconds kMissingFor = 24h;
  static constexpr Milliseconds kGeneratedMissingFor = 1h;
  static constexpr std::size_t kMissingMax = 100'000;  // Further ones are named, and forgotten.
  static constexpr std::size_t kPage = 2'000;          // The most clients that one call visits.

  // ---- For the broker.
  // Notes that the broker has accepted a connection from the network, even that of a probe.
  void note_accepted(Instant now);
  void enter(std::string_view client_id, std::uint32_t family, Instant now);
  // Removes a client whose connection has ended, but see hold_from().
  void leave(std::string_view client_id, bool has_said_goodbye, Instant now);
  // Removes a client in any state, and returns whether it was listed.
  bool forget(std::string_view client_id);

  // ---- For the OutageWatch.
  struct Count {
    std::size_t before = 0;  // The clients that were connected when the outage began.
    std::size_t awaited = 0;
    std::size_t missing = 0;  // This includes those of earlier outages.
    Instant first_accepted_at = Instant::never();
    Instant last_return_at{};  // Zero if no client has returned.
  };
  // Begins a new Count. After a hang the connections still exist, so no client becomes awaited.
  void call_roll(bool has_lost_connections);
  // Makes a client awaited if it loses its connection at or after `from`, when the broker will have
  // hung for so long that the client has probably given up.
  void hold_from(Instant from) { hold_from_ = from; }
  void note_served(Instant at) { served_at_ = at; }
  // Returns `now` or, just after a hang, the last time at which the clients were served.
  [[nodiscard]] Instant served_until(Instant now) const {
    return now >= hold_from_ ? served_at_ : now;
  }
  // Visits the next page of clients. Removes the absent ones that have a stand-in or have expired.
  // With `gives_up`, makes the awaited ones missing, and returns their ids.
  std::vector<std::string> sweep(bool gives_up, Instant now);
  [[nodiscard]] const Count& count() const { return count_; }
  // Returns the ids of a few missing clients that sweep() has come across.
  [[nodiscard]] const std::vector<std::string>& examples() const { return examples_; }
  // Returns false if the list is empty only because no primary has supplied one.
  [[nodiscard]] bool is_known() const { return is_known_; }
  void clear(bool is_known);

  // ---- The copies.
  enum class Copy : std::uint8_t { peer, file };
  // A primary's last word to its standby.
  enum class Farewell : std::uint8_t { none, stops, steps_down };
  // Makes take_changes() begin again with the whole list.
  void restart(Copy copy) { backlogs_[static_cast<std::size_t>(copy)] = {}; }
  // Returns whether the next result of take_changes() replaces all earlier ones.
  [[nodiscard]] bool restarts(Copy copy) const { return backlog(copy).restarts; }
  [[nodiscard]] bool has_changes(Copy copy) const {
    return backlog(copy).restarts || backlog(copy).next || !backlog(copy).changes.empty();
  }
  // Returns the changes since the last call and, after a restart, the next page of the list.
  std::string take_changes(Copy copy);
  void say(Farewell word);
  // Applies a result of take_changes(), up to any malformed part.
  void apply(ByteView changes);
  [[nodiscard]] Farewell farewell() const { return farewell_; }

 private:
  struct Member {
    Instant missing_since{};  // Zero unless the client is missing.
    std::uint32_t family = 0;
    std::uint32_t roll = 0;  // The client is connected if this equals roll_.
    bool stands_in = false;  // Whether the client was added to stand_ins_ in that roll call.

    [[nodiscard]] std::string encode() const;
    static Member decode(ByteView bytes);
  };
  struct Backlog {
    bool restarts = true;
    std::optional<std::string> next{};  // The first id of the next page, if one is due.
    std::string changes{};
  };

  [[nodiscard]] const Backlog& backlog(Copy copy) const {
    return backlogs_[static_cast<std::size_t>(copy)];
  }
  void put(const std::string& id, const Member& member);
  bool erase(const std::string& id);  // Returns whether the client was listed.
  void uncount(const std::string& id, const Member& member);
  // Returns the page of members_ that begins at `from`. Sets `from` to the first id of the next
  // page, or to nothing after the last.
  std::vector<PackedMap::Entry> next_page(std::optional<std::string>& from) const;
  bool take_stand_in(std::uint32_t family);
  void publish(const std::string& change);

  PackedMap members_;                               // The encoded Member of each id.
  std::map<std::uint32_t, std::size_t> stand_ins_;  // The unused ones, by family.
  std::uint32_t roll_ = 1;
  Count count_;
  Instant served_at_;
  Instant hold_from_ = Instant::never();
  std::optional<std::string> swept_to_;
  std::vector<std::string> examples_;
  Farewell farewell_ = Farewell::none;
  bool is_known_ = false;
  std::array<Backlog, 2> backlogs_;  // By Copy.
};

}  // namespace tandemq
