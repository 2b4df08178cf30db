// SharedText: a text that many objects have in common, such as the URL of a listener in each of its
// connections. Never changes. Any thread.
#pragma once

#include <compare>
#include <memory>
#include <string>
#include <utility>

namespace tandemq {

class SharedText {
 public:
  SharedText() = default;
  SharedText(std::string text) {
    if (!text.empty()) text_ = std::make_shared<const std::string>(std::move(text));
  }
  SharedText(const char* text) : SharedText(std::string(text)) {}

  [[nodiscard]] const std::string& text() const {
    static const std::string kEmpty;
    return text_ ? *text_ : kEmpty;
  }
  friend auto operator<=>(const SharedText& a, const SharedText& b) {
    return a.text() <=> b.text();
  }
  friend bool operator==(const SharedText& a, const SharedText& b) { return a.text() == b.text(); }

 private:
  std::shared_ptr<const std::string> text_;  // Null: empty.
};

}  // namespace tandemq
