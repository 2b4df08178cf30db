// Explains why a topic filter fails to match a topic that it was probably meant to match: letter
// case, a space, a hyphen, an extra slash or a missing level. Used for diagnostics. Pure.
#pragma once

#include <cstdint>
#include <string_view>

namespace tandemq {

enum class NearMiss : std::uint8_t {
  none,         // The filter matches, or is unrelated to the topic.
  letter_case,  // Upper and lower case differ.
  space,        // One of them has spaces at the beginning or end of a level.
  slash,        // One of them begins or ends with '/', or has '//'.
  hyphen,       // One of them has an extra '-', '_' or space: press-7 and press7.
  level,        // One of them has an extra level, and the other levels agree.
};

// Returns the small difference that keeps `filter` from matching `topic`, or `none` if it matches
// or is unrelated. `filter` must be valid and not shared, and `topic` a valid name.
NearMiss near_miss(std::string_view filter, std::string_view topic);

// Returns the difference in case, spaces, slashes or hyphens that keeps `filter` from matching
// `topic`, or `none`. Unlike near_miss(), it takes linear time and does not find an extra level.
NearMiss misspelling(std::string_view filter, std::string_view topic);

// Returns a phrase such as "differs in upper case", or "" for `none`.
std::string_view describe_near_miss(NearMiss miss);

// Returns whether `filter` may be a misspelling of `topic`; false means that it certainly is not.
// It does not allocate, so a search calls it before misspelling().
bool may_be_misspelled(std::string_view filter, std::string_view topic);

}  // namespace tandemq
