#include "cli/setup/pair_code.hpp"

#include "base/text.hpp"

namespace tandemq {
namespace {

constexpr std::string_view kLetters = "0123456789ABCDEFGHJKMNPQRSTVWXYZ";
constexpr std::size_t kGroupSize = 5;

char normalize_letter(char typed) {
  if (typed == 'O') return '0';
  return typed == 'I' || typed == 'L' ? '1' : typed;
}

}  // namespace

std::string make_pair_code(const std::array<std::uint8_t, kPairCodeSize>& random) {
  std::string code;
  for (std::size_t i = 0; i < random.size(); ++i) {
    if (i > 0 && i % kGroupSize == 0) code += '-';
    code += kLetters[random[i] % kLetters.size()];
  }
  return code;
}

Result<std::string> parse_pair_code(std::string_view typed) {
  std::array<std::uint8_t, kPairCodeSize> numbers{};
  std::size_t size = 0;
  for (const char one : to_upper(typed)) {
    if (one == '-' || one == ' ') continue;
    const std::size_t number = kLetters.find(normalize_letter(one));
    if (number == std::string_view::npos || size == numbers.size()) {
      size = 0;
      break;
    }
    numbers[size++] = static_cast<std::uint8_t>(number);
  }
  if (size == numbers.size()) return make_pair_code(numbers);
  return failure(
      "'{}' is not a code of 'tandemqctl pair create': expected 15 letters and digits, such as "
      "K7QF2-MXP94-TAH3Z.",
      typed);
}

}  // namespace tandemq
