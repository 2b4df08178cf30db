// The rule for changes that do harm, such as discarding messages: a dry run reports the harm with a
// count, and the change is refused without --force. tandemqctl and the web console then ask their
// user. Pure.
#pragma once

#include "base/json.hpp"
#include "base/result.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace tandemq {

inline constexpr std::string_view kHarmPrefix = "harm: ";  // Begins a line of a response.
inline constexpr std::string_view kForceAdvice = "To go ahead, add --force.";  // Ends a refusal.
// The HTTP response to a command that has failed with Error::Cause::needs_force has this header.
inline constexpr const char* kNeedsForceHeader = "Tandemq-Needs-Force";

// Fails with the sentences in `harm`, unless there are none, or `arguments` has "force" or
// "dry_run".
Result<void> check_confirmed(const std::vector<std::string>& harm, const Json& arguments);
// Returns the refusal of edits in a node's files that would do this harm.
tl::unexpected<Error> harmful_edits(const std::vector<std::string>& harm);
// Returns the sentence as a line of a response.
std::string harm_line(std::string_view sentence);

}  // namespace tandemq
