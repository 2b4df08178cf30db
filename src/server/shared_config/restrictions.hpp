// Chooses the edits that a start applies if the node's files cannot be applied as a whole. Nobody
// may be watching a start, so a mistake in one file must not cancel a restriction in another. New
// users and keys are applied too, unless the rules that would limit them are faulty. Pure.
#pragma once

#include "server/shared_config/local_copies.hpp"

#include <functional>
#include <string>
#include <string_view>
#include <vector>

namespace tandemq {

struct Restrictions {
  std::vector<ItemEdit> edits;
  // Content without any user or rule, for each faulty file that has no accepted version.
  std::vector<ItemEdit> denials;

  // Moves the edit of auth.anonymous to the denials if those leave no users.
  void defer_lockout();
};

// Returns whether `before` has a line, other than a comment, that `after` lacks.
bool loses_a_line(std::string_view before, std::string_view after);

// `are_valid` returns whether a version with these edits can be built.
Restrictions restrictions_of(std::vector<LocalCopy> reviewed, const ConfigHistory& history,
                             const std::function<bool(const std::vector<ItemEdit>&)>& are_valid);

// Returns the problem if the node names users, rules or keys that are not in effect, or if a denial
// stands in for them. Returns "" otherwise.
std::string unused_file_problem(const std::vector<LocalCopy>& reviewed,
                                const ConfigHistory& history, bool is_follower);

}  // namespace tandemq
