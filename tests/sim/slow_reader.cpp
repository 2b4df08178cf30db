#include "tests/sim/slow_reader.hpp"

#include <utility>

namespace tandemq::sim {

void SlowReader::ask(BodyRequest&& request, Instant now) {
  readings_.push_back({std::move(request), now + random_.below(20ms), std::nullopt});
}

Instant SlowReader::next_due() const {
  return readings_.empty() ? Instant::never() : readings_.front().due;
}

bool SlowReader::act(Primary& primary, Instant now) {
  Reading& reading = readings_.front();
  if (reading.read) {
    primary.bodies_read(reading.request.number, reading.read->bodies, reading.read->failed, now);
    readings_.pop_front();
    return true;
  }
  reading.read = read_bodies(store_, reading.request.ids);
  reading.due = now + random_.below(20ms);
  bodies_read_ += reading.read->bodies.size();
  return false;
}

}  // namespace tandemq::sim
