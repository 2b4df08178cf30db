// The doctor's facts about a healthy primary with a standby in sync, keepalived and a virtual
// address, and helpers that check its findings.
#pragma once

#include "cli/doctor/checks.hpp"

#include <string_view>

namespace tandemq::tests {

doctor::Facts sound_facts();
bool found(const doctor::Facts& facts, std::string_view check, doctor::Diagnosis::Level level,
           std::string_view words);

}  // namespace tandemq::tests
