// near_miss: why a topic filter does not match a topic although it was probably meant to: upper
// case, a blank, a hyphen, a slash too many, a level too few. Pure functions over text.
#pragma once

#include <cstdint>
#include <string_view>

namespace tandemq {

enum class NearMiss : std::uint8_t {
  none,         // It matches, or is about something else.
  letter_case,  // Upper and lower case differ.
  space,        // One of them has blanks at the beginning or end of a level.
  slash,        // One of them begins or ends with '/', or has '//'.
  hyphen,       // One of them has a '-', '_' or blank in a name: press-7 and press7.
  level,        // One of them has a level more, and the others agree.
};

// `filter` is valid and not shared, `topic` is a valid name.
NearMiss near_miss(std::string_view filter, std::string_view topic);

// The same, but `none` in place of `level`. Takes time in proportion to the size of the texts.
NearMiss misspelling(std::string_view filter, std::string_view topic);

// "differs in upper case"; empty for none.
std::string_view describe_near_miss(NearMiss miss);

// False: near_miss() gives `none` or `level`. It allocates nothing, so a search calls it first.
bool may_be_misspelled(std::string_view filter, std::string_view topic);

}  // namespace tandemq
