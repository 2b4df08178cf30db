#include "tests/sim/faulty_controller.hpp"

#include <utility>

namespace tandemq::sim {

FaultyController::FaultyController(Config config, NodeFile& file,
                                   std::function<failover::PairView()> see, PairFault fault)
    : PairController(config, file, see),
      view_(std::move(see)),
      term_number_(config.term_number),
      fault_(fault) {}

failover::Facts FaultyController::facts() const {
  failover::Facts facts = PairController::facts();
  if (fault_ == PairFault::none) return facts;
  const failover::PairView view = view_();
  const bool leads = view.feed != nullptr;
  const bool blind = fault_ == (leads ? PairFault::alone_cut_off : PairFault::claims_cut_off) &&
                     facts.has_gateways;
  if (blind) {
    facts.gateway_at = view.now;
    facts.gateway_since = Instant{};
  }
  if (fault_ == PairFault::claims_anyway) facts.eligibility.in_sync = view.standby.in_sync;
  if (fault_ == PairFault::forgets_its_pause) facts.paused = false;
  if (fault_ == PairFault::claims_deaf) facts.eligibility.can_serve = true;
  if (fault_ == PairFault::leads_empty && facts.eligibility.end.lsn == 0)
    facts.eligibility.end.lsn = 1;
  if (fault_ == PairFault::keeps_clients_out || (fault_ == PairFault::claims_unplugged && !leads)) {
    facts.carrier_gone_at = facts.address_gone_at = Instant::never();
    facts.carrier_missed_at = {};
  }
  if (fault_ == PairFault::trusts_a_dead_link && facts.carrier_gone_at.is_never())
    facts.frame_at = view.now;
  if (fault_ == PairFault::believes_the_witness && witness() != nullptr) {
    facts.witness.newer = false;
    facts.witness.may_claim =
        witness()->claimed(claim_of(*witness(), facts.eligibility, term_number_)).has_value();
  }
  return facts;
}

void FaultyController::prove_blindly() {
  if (machine().role() == failover::Role::stalled) on_event(failover::Event::confirmed);
}

}  // namespace tandemq::sim
