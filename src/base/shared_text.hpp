// SharedText: an immutable, reference-counted string that is the size of one pointer. It is for
// text that many objects share, such as a listener's URL in each of its connections. Any thread.
#pragma once

#include <compare>
#include <cstddef>
#include <string>
#include <string_view>
#include <utility>

#include <boost/smart_ptr/intrusive_ptr.hpp>
#include <boost/smart_ptr/intrusive_ref_counter.hpp>

namespace tandemq {

struct CountedString : std::string, boost::intrusive_ref_counter<CountedString> {
  explicit CountedString(std::string text) : std::string(std::move(text)) {}
};
using SharedString = boost::intrusive_ptr<const CountedString>;  // May be null, which is not "".
inline SharedString share_string(std::string text) {
  return new CountedString(std::move(text));
}

class SharedText {
 public:
  SharedText() = default;
  SharedText(std::string text) {
    if (!text.empty()) text_ = share_string(std::move(text));
  }
  SharedText(const char* text) : SharedText(std::string(text)) {}

  [[nodiscard]] const std::string& text() const {
    static const std::string kEmpty;
    if (text_) return *text_;
    return kEmpty;
  }
  operator std::string_view() const { return text(); }  // NOLINT(google-explicit-constructor)
  [[nodiscard]] std::size_t size() const { return text_ ? text_->size() : 0; }
  friend auto operator<=>(const SharedText& a, const SharedText& b) {
    return a.text() <=> b.text();
  }
  friend bool operator==(const SharedText& a, const SharedText& b) { return a.text() == b.text(); }

 private:
  SharedString text_;  // Null for the empty string.
};

}  // namespace tandemq
