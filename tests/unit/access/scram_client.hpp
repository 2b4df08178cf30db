// The client's side of SCRAM-SHA-256 (RFC 5802), for tests and fuzzers.
#pragma once

#include <string>
#include <string_view>

namespace tandemq {

// Derives the salted password from the challenge's salt and iteration count. Slow.
std::string salted_password(std::string_view password, std::string_view challenge);

// Returns the client's final message: `start`, followed by the proof.
std::string scram_final(std::string_view salted, std::string_view first_bare,
                        std::string_view challenge, std::string_view start);

}  // namespace tandemq
