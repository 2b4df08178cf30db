// PairChecker: what two nodes promise together (the invariants of
// docs/internals/failover-rules.md), checked as it happens against a memory of every record that
// was ever sealed. It knows what was let out to clients, so it can tell whether a node that leads
// has all of it. Whatever is wrong becomes a finding, a sentence. Owned by one PairSimulation.
#pragma once

#include "config/config.hpp"
#include "failover/witness/witness.hpp"
#include "replication/node_state.hpp"
#include "replication/protocol.hpp"
#include "storage/journal/committed.hpp"
#include "storage/journal/record.hpp"
#include "tests/sim/peer_net.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <ostream>
#include <string>
#include <utility>
#include <vector>

namespace tandemq::sim {

class PairChecker {
 public:
  PairChecker(const ReplicationConfig& config, std::ostream* story)
      : config_(config), story_(story) {}

  // ---- What happens.
  void noted(NodeIndex node, const NodeState& before, const NodeState& after);
  void sealed(NodeIndex node, const Record& record, const NodeState& file);
  void taken(NodeIndex node, const Record& record);
  void welcomed(NodeIndex node, Term term, const NodeState& file);
  // The outputs of a primary whose log ends at `end` leave up to `lsn`.
  void released(NodeIndex node, const Position& end, Lsn lsn);
  // Takes the standby's actual position before a release that depends on the standby.
  void relies_on(NodeIndex standby, const Durable& disk, const Committed& before,
                 const Committed& levels);
  void leads(NodeIndex node, Term term, const Position& end, bool forced);
  // The log that ends at `end` need not have the released records that acknowledge nothing.
  void yielded_to(const Position& end);
  void acknowledges_alone(NodeIndex node, const NodeState& file);
  void acknowledges_alone(NodeIndex node, Term term, const WitnessEntry& entry);
  void tables(NodeIndex node, const Position& at);
  // Records behind `lsn` leave the log, which ends at `end`.
  void cut(NodeIndex node, const Position& end, Lsn lsn);
  void exported(NodeIndex node, const Position& end, Lsn from);
  void alarm(NodeIndex node, const std::string& text);
  void paired();
  void moved() { ++counts_.moves; }  // By plan.
  // A node has failed; this is what each of them still has.
  void failed(NodeIndex node, const std::array<Position, 2>& kept);

  // From now on something that was acknowledged may be missing.
  void permit_loss(const std::string& why);
  // From now on a standby may take over from a live primary, which may miss that. The standby's
  // term may then be dropped, but only if it has acknowledged nothing.
  void permit_idle_term() { may_drop_idle_term_ = true; }
  [[nodiscard]] bool may_miss() const { return may_miss_; }
  // Both have come to rest at this position.
  void rests_at(const Position& end);
  // Counts the released records that are neither in the log that ends here nor in an export.
  [[nodiscard]] std::size_t lost(const Position& end) const;

  void find(std::string what);
  [[nodiscard]] const std::vector<std::string>& findings() const { return findings_; }
  [[nodiscard]] bool contains(const Position& end, const Position& record) const;
  [[nodiscard]] const Position& last_released() const { return released_; }
  // Returns the last released record that a client relies on; see
  // storage/journal/acknowledgements.hpp.
  [[nodiscard]] const Position& last_acknowledged() const { return acknowledged_; }

  struct Counts {
    int leads = 0;
    int moves = 0;
    int cuts = 0;
    int exports = 0;
    int losses = 0;  // Times that something acknowledged was permitted to be missing.
  };
  [[nodiscard]] const Counts& counts() const { return counts_; }

 private:
  using Key = std::pair<Lsn, Term>;
  struct Known {
    std::uint64_t chain = 0;
    std::uint64_t bytes = 0;
    Term previous;  // The term of the record before it.
    NodeIndex by = 0;
    bool acknowledges = false;
    bool released = false;
    bool exported = false;
  };

  static Key key_of(const Position& position) { return {position.lsn, position.term}; }
  // From the end backwards, until `visit` returns false.
  void walk(const Position& end, const std::function<bool(const Key&, Known&)>& visit);
  [[nodiscard]] std::uint64_t missing_bytes(const Position& end) const;

  const ReplicationConfig config_;
  std::ostream* const story_;
  std::map<Key, Known> records_;
  std::map<Term, NodeIndex> leaders_;
  Position released_;  // The last record whose outputs have left.
  Position acknowledged_;
  std::array<bool, 2> failed_{};  // Since they were in sync last.
  bool may_miss_ = false;
  bool may_drop_idle_term_ = false;
  Counts counts_;
  std::vector<std::string> findings_;
};

}  // namespace tandemq::sim
