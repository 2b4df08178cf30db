// Result: a value or the reason why there is none. What the world can do wrong (input, files,
// peers) travels as an Error; what only we can do wrong is ENSUREd (base/ensure.hpp).
// Owner: none, plain values. Never throws by itself.
#pragma once

#include <cstdint>
#include <string>
#include <type_traits>
#include <utility>

#include <fmt/core.h>
#include <tl/expected.hpp>

namespace tandemq {

struct Error {
  std::string text;  // A whole sentence for an operator: what, which value, what is allowed.
  // For callers that act on the kind of error, such as whether stored data may be repaired.
  enum class Cause : std::uint8_t {
    other,
    damage,        // The stored data are lost.
    other_format,  // The data are intact, but this version does not support their format.
    system,        // The process lacks a permission or a resource, so the data may be intact.
    no_broker,     // No broker responds on the admin socket.
    usage,         // The broker does not know the command or its arguments.
  };
  Cause cause = Cause::other;
};

template <class T>
using Result = tl::expected<T, Error>;

// Returns an error that converts to any Result.
inline tl::unexpected<Error> failure(std::string text, Error::Cause cause = Error::Cause::other) {
  return tl::unexpected<Error>(Error{std::move(text), cause});
}

// Does the same, and formats the text: failure("'{}' is not a port.", text).
template <class First, class... Rest,
          class = std::enable_if_t<!std::is_same_v<std::decay_t<First>, Error::Cause>>>
tl::unexpected<Error> failure(fmt::format_string<const First&, const Rest&...> text,
                              const First& first, const Rest&... rest) {
  return failure(fmt::format(text, first, rest...));
}

}  // namespace tandemq
