#include "storage/timeline/entry.hpp"

#include "base/excerpt.hpp"
#include "base/utf8.hpp"

#include <doctest/doctest.h>

using namespace tandemq;
using namespace tandemq::timeline;

TEST_CASE("each kind of timeline entry has its own name") {
  for (std::uint8_t number = 0; Kind{number} < Kind::count; ++number)
    CHECK(kind_of(name(Kind{number})) == Kind{number});
  CHECK_FALSE(kind_of("unknown").has_value());
}

TEST_CASE("an encoded entry may have new fields, but not missing ones or an unknown kind") {
  const Entry entry{Instant{1'000}, Instant{2'000}, Kind::dropped, "a", "pump",
                    "plant/1",      "expired",      "Text.",       300, "data"};
  std::string bytes = encode_entry(entry);
  CHECK(decode_entry(bytes) == entry);
  CHECK(decode_entry(bytes + "new") == entry);
  for (std::size_t size = 0; size < bytes.size(); ++size)
    CHECK_FALSE(decode_entry(bytes.substr(0, size)).has_value());
  bytes[0] = static_cast<char>(Kind::count);
  CHECK_FALSE(decode_entry(bytes).has_value());
}

TEST_CASE("a shortened entry is valid UTF-8, and is found by its full names") {
  for (std::string text : {"", "x", "xx"}) {
    while (text.size() <= kEntryDataMax) text += "\u20AC";
    Entry entry{.subject = text, .topic = text, .text = text, .data = text};
    shorten(entry);
    CHECK(entry.subject.size() <= kExcerptMax);
    CHECK(entry.text.size() <= kEntryTextMax);
    CHECK(entry.data.empty());
    CHECK(is_mqtt_utf8(entry.subject + entry.topic + entry.text));
    CHECK(is_selected(entry, Query{.subject = text, .topic = text}));
  }
}

TEST_CASE("a query selects the sums that overlap its period, and samples only on request") {
  const Entry sum{.at = Instant{10}, .last = Instant{20}, .topic = "a/b", .code = "full"};
  CHECK(is_selected(sum, Query{.since = Instant{20}}));
  CHECK(is_selected(sum, Query{.until = Instant{10}, .topic = "a/+", .code = "full"}));
  CHECK_FALSE(is_selected(sum, Query{.since = Instant{21}}));
  CHECK_FALSE(is_selected(sum, Query{.until = Instant{9}}));
  CHECK_FALSE(is_selected(sum, Query{.subject = "pump"}));
  CHECK_FALSE(is_selected(sum, Query{.topic = "b/#"}));
  CHECK_FALSE(is_selected(sum, Query{.code = "expired"}));
  CHECK_FALSE(is_selected(Kind::sample, Query{}));
}
