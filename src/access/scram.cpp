#include "access/scram.hpp"

#include "access/digest.hpp"
#include "base/base64.hpp"
#include "base/ensure.hpp"
#include "base/fmt.hpp"
#include "base/text.hpp"
#include "base/utf8.hpp"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <utility>

namespace tandemq {
namespace {

using Reply = ScramServer::Reply;

// Far above what a name of reasonable length needs; limits what an unknown client can make the
// broker store.
constexpr std::size_t kMessageSizeMax = 4'096;

// Returns a failure with a server-error value of RFC 5802 section 7. An unknown user gets the same
// error as a wrong password.
Reply failed(std::string_view error) {
  return {Reply::Kind::failure, std::string("e=").append(error), {}};
}

bool is_nonce(std::string_view text) {
  return !text.empty() && std::all_of(text.begin(), text.end(), [](char byte) {
    return byte > 0x20 && byte < 0x7F && byte != ',';
  });
}

// Returns the value of a field such as "r=VALUE", or nothing if it has another attribute.
std::optional<std::string_view> value_of(std::string_view field, char attribute) {
  if (field.size() < 2 || field[0] != attribute || field[1] != '=') return std::nullopt;
  return field.substr(2);
}

// Decodes a saslname, in which "=2C" stands for ',' and "=3D" for '='.
std::optional<std::string> decode_name(std::string_view text) {
  std::string name;
  while (!text.empty()) {
    const bool is_escape = text.front() == '=';
    if (!is_escape)
      name.push_back(text.front());
    else if (text.substr(0, 3) == "=2C" || text.substr(0, 3) == "=3D")
      name.push_back(text[1] == '2' ? ',' : '=');
    else
      return std::nullopt;
    text.remove_prefix(is_escape ? 3 : 1);
  }
  if (name.empty() || !is_mqtt_utf8(name)) return std::nullopt;
  return name;
}

std::string exclusive_or(std::string_view left, std::string_view right) {
  ENSURE(left.size() == right.size(), "proof and signature have one size");
  std::string out(left);
  for (std::size_t i = 0; i < out.size(); ++i)
    out[i] = static_cast<char>(static_cast<unsigned char>(out[i]) ^
                               static_cast<unsigned char>(right[i]));
  return out;
}

}  // namespace

ScramServer::ScramServer(std::string nonce) : nonce_(std::move(nonce)) {
  ENSURE(is_nonce(nonce_), "a nonce is printable ASCII without ','");
}

Reply ScramServer::step(const PasswordFile& passwords, std::string_view client_data) {
  const Phase phase = std::exchange(phase_, Phase::finished);
  if (phase == Phase::finished || client_data.size() > kMessageSizeMax)
    return failed("other-error");
  if (phase == Phase::awaits_final) return final(client_data);
  Reply reply = first(passwords, client_data);
  if (reply.kind == Reply::Kind::challenge) phase_ = Phase::awaits_final;
  return reply;
}

// client-first-message: flag "," [ "a=" authzid ] "," "n=" user ",r=" nonce [ "," extensions ]
Reply ScramServer::first(const PasswordFile& passwords, std::string_view message) {
  std::string_view rest = message;
  const std::string_view flag = take_until(rest, ',');
  if (flag.substr(0, 2) == "p=") return failed("server-does-not-support-channel-binding");
  const std::string_view authorization = take_until(rest, ',');
  if (flag != "n" && flag != "y") return failed("other-error");

  const std::string_view bare = rest;
  const std::string_view name_field = take_until(rest, ',');
  if (value_of(name_field, 'm')) return failed("extensions-not-supported");
  const auto name_text = value_of(name_field, 'n');
  const auto name = name_text ? decode_name(*name_text) : std::nullopt;
  if (!name) return failed("invalid-username-encoding");
  const auto client_nonce = value_of(take_until(rest, ','), 'r');
  if (!client_nonce || !is_nonce(*client_nonce)) return failed("other-error");
  if (!authorization.empty()) {
    const auto identity_text = value_of(authorization, 'a');
    const auto identity = identity_text ? decode_name(*identity_text) : std::nullopt;
    if (identity != name) return failed("other-error");
  }

  const PasswordEntry* entry = passwords.find(*name);
  const bool is_known = entry != nullptr && entry->kind == PasswordKind::scram_sha_256;
  entry_ = is_known ? *entry : passwords.decoy(*name, PasswordKind::scram_sha_256);
  nonce_.insert(0, *client_nonce);
  gs2_header_ = message.substr(0, message.size() - bare.size());
  std::string challenge =
      fmt::format("r={},s={},i={}", nonce_, encode_base64(entry_.salt), entry_.iterations);
  auth_message_ = fmt::format("{},{}", bare, challenge);
  return {Reply::Kind::challenge, std::move(challenge), {}};
}

// client-final-message: "c=" base64(gs2 header) ",r=" nonce [ "," extensions ] ",p=" proof
Reply ScramServer::final(std::string_view message) {
  const std::size_t proof_at = message.rfind(",p=");
  if (proof_at == std::string_view::npos) return failed("other-error");
  const std::string_view without_proof = message.substr(0, proof_at);
  const auto proof = decode_base64(message.substr(proof_at + 3));
  if (!proof || proof->size() != kSha256Size) return failed("invalid-encoding");

  std::string_view rest = without_proof;
  const auto binding = value_of(take_until(rest, ','), 'c');
  if (!binding || decode_base64(*binding) != gs2_header_)
    return failed("channel-bindings-dont-match");
  if (value_of(take_until(rest, ','), 'r') != nonce_) return failed("other-error");

  auth_message_.append(",").append(without_proof);
  const std::string client_signature = hmac_sha256(entry_.hash, auth_message_);
  const std::string client_key = exclusive_or(*proof, client_signature);
  if (!equal_in_constant_time(sha256(client_key), entry_.hash)) return failed("invalid-proof");
  const std::string server_signature = hmac_sha256(entry_.server_key, auth_message_);
  return {Reply::Kind::success, "v=" + encode_base64(server_signature), entry_.user};
}

}  // namespace tandemq
