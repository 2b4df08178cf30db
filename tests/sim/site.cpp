#include "tests/sim/site.hpp"

#include "base/ensure.hpp"
#include "config/rule_text.hpp"

#include <utility>

namespace tandemq::sim {

Site::Site(std::uint8_t number, SeededRandom& random, bool hasty)
    : number_(number),
      random_(random),
      hasty_(hasty),
      access_(std::make_shared<const Access>(Policy{Anonymous::everywhere, {}, {}})),
      term_{0, number} {
  config_.mqtt.sys_interval = 0s;
  config_.trust_rules = {*parse_trust_rule("bridge address 192.0.2.1")};
  config_.limits.max_inflight = static_cast<std::uint16_t>(1 + random.below(8));
}

Link& Site::open(bool of_own_bridge) {
  Link& link = front_->open();
  link.origin.admin = link.origin.bridge = of_own_bridge;
  link.origin.address = "192.0.2.1:5000";
  link.origin.entropy = entropy();
  return link;
}

void Site::run(Instant now, bool all) {
  for (const auto& link : front_->links())
    if (all || random_.below(3) != 0)
      Front::feed(*primary_, *link, all ? Front::kAll : 1 + random_.below(8), now);
  finish(now, all);
  front_->forget_gone();
}

void Site::finish(Instant now, bool all) {
  if (primary_->next_due() <= now) primary_->tick(now);
  if (auto record = primary_->seal(now, all)) records_.push_back(std::move(*record));
  const Lsn rest = records_.size() - committed_;
  if (!hasty_) committed_ += all ? rest : random_.below(rest + 1);
  primary_->committed(hasty_ ? records_.size() : committed_);
  if (primary_->take_tables()) primary_->tables_written();  // The whole log is kept.
  for (Outputs& outputs : primary_->take_outputs()) front_->execute(outputs);
}

void Site::fail_over(Instant now) {
  const Lsn open = records_.size() - committed_;
  records_.resize(records_.size() - random_.below(open + 1));
  committed_ = records_.size();
  lead(now);
}

void Site::lead(Instant now) {
  front_ = std::make_unique<Front>();
  primary_.reset();
  state_ = std::make_unique<State>();
  Position position;
  for (const Record& record : records_) {
    const auto opened = open_record(record.bytes.joined(), position);
    ENSURE(opened.has_value(), "the log is whole");
    for (const Mutation& mutation : opened->mutations) state_->apply(mutation);
    position = opened->position;
  }
  ++term_.counter;
  primary_ = std::make_unique<Primary>(*state_, config_, access_, term_, position, 0);
  primary_->start(now);
  finish(now, true);
}

std::array<std::uint8_t, 16> Site::entropy() const {
  std::array<std::uint8_t, 16> bytes{};
  bytes.fill(number_);
  return bytes;
}

bool Site::is_quiet() const {
  bool quiet = true;
  state_->for_each_session(
      [&](const Session& session) { quiet = quiet && session.outgoing.size() == 0; });
  return quiet;
}

}  // namespace tandemq::sim
