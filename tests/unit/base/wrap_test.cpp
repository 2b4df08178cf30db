#include "base/wrap.hpp"

#include <string>

#include <doctest/doctest.h>

namespace tandemq {

TEST_CASE("text is broken between words, and a word is never cut") {
  CHECK(wrap("one two three", 0) == "one two three");
  CHECK(wrap("one two three", 13) == "one two three");
  CHECK(wrap("one two three", 8) == "one two\nthree");
  CHECK(wrap("one two three", 10, 4) == "one\n    two\n    three");
  CHECK(wrap("a muchlongerword b", 6) == "a\nmuchlongerword\nb");
  CHECK(wrap("\xC3\xA4\xC3\xA4 b c", 6) == "\xC3\xA4\xC3\xA4 b c");
  CHECK(wrap("", 6).empty());
}

TEST_CASE("a long word gets less indent, and a command at the end stays in one line") {
  CHECK(wrap("a longword b", 10, 4) == "a\n  longword\n    b");
  CHECK(wrap("To end it: tandemqctl kick 'a b'", 24, 8) == "To end it:\n   tandemqctl kick 'a b'");
}

}  // namespace tandemq
