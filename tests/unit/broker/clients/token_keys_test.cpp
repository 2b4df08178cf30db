#include "broker/step.hpp"
#include "storage/journal/config_entries.hpp"
#include "tests/unit/broker/fixture.hpp"

using namespace tandemq;

TEST_CASE("the CONNACK of a clean session waits until new token keys are committed") {
  Fixture fixture;
  fixture.holds_commits = true;
  fixture.batch([&] {
    Step step(fixture.context(), fixture.now, fixture.primary().effects());
    step.apply(ConfigPut{config_note_key(ConfigNote::provider_keys), "keys"});
    step.context.logins.keys_lsn = step.effects.next_lsn;
  });
  Client& early = fixture.connect(v311("early"));
  CHECK(early.next().empty());
  fixture.commit();
  CHECK(early.take<mqtt::Connack>().reason == mqtt::ReasonCode::success);
  CHECK_FALSE(fixture.connect(v311("late")).next().empty());
}
