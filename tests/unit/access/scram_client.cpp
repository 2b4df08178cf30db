#include "tests/unit/access/scram_client.hpp"

#include "access/digest.hpp"
#include "base/base64.hpp"

namespace tandemq {

std::string salted_password(std::string_view password, std::string_view challenge) {
  const std::size_t salt_at = challenge.find(",s=") + 3;
  const std::size_t iterations_at = challenge.find(",i=");
  const auto salt = decode_base64(challenge.substr(salt_at, iterations_at - salt_at));
  const auto iterations = std::stoul(std::string(challenge.substr(iterations_at + 3)));
  return pbkdf2_sha256(password, *salt, static_cast<std::uint32_t>(iterations));
}

std::string scram_final(std::string_view salted, std::string_view first_bare,
                        std::string_view challenge, std::string_view start) {
  std::string proof = hmac_sha256(salted, "Client Key");
  const std::string message =
      std::string(first_bare) + "," + std::string(challenge) + "," + std::string(start);
  const std::string signature = hmac_sha256(sha256(proof), message);
  for (std::size_t i = 0; i < proof.size(); ++i)
    proof[i] = static_cast<char>(proof[i] ^ signature[i]);
  return std::string(start) + ",p=" + encode_base64(proof);
}

}  // namespace tandemq
