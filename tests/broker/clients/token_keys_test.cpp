#include "broker/step.hpp"
#include "journal/config_entries.hpp"
#include "tests/broker/lab.hpp"

using namespace tandemq;

TEST_CASE("the CONNACK of a clean session waits until new token keys are committed") {
  Lab lab;
  lab.holds_commits = true;
  lab.batch([&] {
    Step step(lab.context(), lab.now, lab.primary().effects());
    step.apply(ConfigPut{config_note_key(ConfigNote::provider_keys), "keys"});
    step.context.logins.keys_lsn = step.effects.next_lsn;
  });
  Client& early = lab.connect(v311("early"));
  CHECK(early.next().empty());
  lab.commit();
  CHECK(early.take<mqtt::Connack>().reason == mqtt::ReasonCode::success);
  CHECK_FALSE(lab.connect(v311("late")).next().empty());
}
