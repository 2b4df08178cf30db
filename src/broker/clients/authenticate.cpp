#include "broker/clients/authenticate.hpp"

#include "broker/clients/connect.hpp"
#include "broker/clients/leave.hpp"
#include "broker/clients/logins.hpp"

#include <string>
#include <utility>

namespace tandemq {
namespace {

using mqtt::PropertyId;
using mqtt::ReasonCode;

// Returns the server's half of the SCRAM nonce.
std::string nonce_of(Connection& connection) {
  constexpr std::string_view kLetters =
      "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
  std::string nonce;
  for (const std::uint8_t byte : connection.origin->entropy) nonce.push_back(kLetters[byte % 64]);
  // Distinct for each exchange of the connection; the random part makes it unguessable.
  nonce.append(std::to_string(connection.login->authentications++));
  nonce.append(18 > nonce.size() ? 18 - nonce.size() : 0, '0');
  return nonce;
}

void begin_exchange(Connection& connection) {
  connection.login->scram = std::make_unique<ScramServer>(nonce_of(connection));
}

// Continues the exchange with the data of the client.
void continue_exchange(Step& step, Connection& connection, const mqtt::Properties& properties) {
  const PasswordFile* passwords =
      step.context.policy.access->passwords(connection.origin->listener_number);
  if (passwords == nullptr)  // Also if a reload has removed them.
    return refuse(step, connection, ReasonCode::bad_authentication_method,
                  "this method is not available");  // [MQTT-4.12.0-1]
  const std::string* data = properties.text(PropertyId::authentication_data);
  const bool connecting = connection.phase == ConnectionPhase::authenticating;
  // Only a proof counts as a guess. Concurrent exchanges are admitted one by one here.
  ScramServer& scram = *connection.login->scram;
  std::optional<LoginThrottle::Attempt> attempt;
  if (const std::string user(scram.user()); !user.empty()) {
    attempt = admit_guess(step, connection, user);
    if (!attempt) return;
  }
  ScramServer::Reply reply = scram.step(*passwords, data == nullptr ? std::string_view{} : *data);
  if (reply.kind == ScramServer::Reply::Kind::failure)
    return scram_failed(step, connection, attempt);
  if (reply.kind == ScramServer::Reply::Kind::success) {
    scram_succeeded(step, *attempt, reply.user);
    connection.credential = credential_of(scram.entry());
    connection.login->scram.reset();
    // [MQTT-4.12.1-1]: re-authentication cannot change the user of the session.
    if (!connecting && reply.user != connection.user_name)
      return refuse(step, connection, ReasonCode::not_authorized, "another user's credentials");
    const std::string* const certified = connection.origin->certificate_user();
    if (certified && reply.user != *certified)
      return refuse(step, connection, ReasonCode::bad_user_name_or_password,
                    "the user name is not the one of the client's certificate");
    connection.user_name = reply.user;
    if (is_login_revoked(step, connection))
      return refuse(step, connection, ReasonCode::not_authorized, kLoginRevoked);
    if (connecting) return accept(step, connection, reply.data);
  }
  const bool done = reply.kind == ScramServer::Reply::Kind::success;
  mqtt::Auth auth;
  auth.reason = done ? ReasonCode::success : ReasonCode::continue_authentication;
  auth.properties.add(PropertyId::authentication_method, connection.login->auth_method);
  if (!reply.data.empty()) auth.properties.add(PropertyId::authentication_data, reply.data);
  if (connecting) step.send(connection, Accepted{connection.version, 0, false});
  step.send_packet(connection, std::move(auth));
}

}  // namespace

void begin_authentication(Step& step, Connection& connection) {
  const mqtt::Properties& properties = connection.connect->properties;
  connection.login = std::make_unique<LoginDetails>();
  connection.login->auth_method = *properties.text(PropertyId::authentication_method);
  if (connection.login->auth_method != kScramMethod)
    return refuse(step, connection, ReasonCode::bad_authentication_method,
                  "this method is not available");  // [MQTT-4.12.0-1]
  begin_exchange(connection);
  connection.phase = ConnectionPhase::authenticating;
  continue_exchange(step, connection, properties);
}

void authenticate(Step& step, Connection& connection, const mqtt::Auth& packet) {
  const std::string* method = packet.properties.text(PropertyId::authentication_method);
  // AUTH must repeat the method of the CONNECT: [MQTT-4.12.0-6], [MQTT-4.12.0-7], 3.15.2.2.2.
  const std::string& expected = connection.login_details().auth_method;
  if (expected.empty() || method == nullptr || *method != expected)
    return refuse(step, connection, ReasonCode::protocol_error,
                  "AUTH needs the Authentication Method of the CONNECT");
  const bool begins = packet.reason == ReasonCode::reauthenticate;
  const bool continues = packet.reason == ReasonCode::continue_authentication;
  const bool exchange = connection.login->scram != nullptr;
  if (begins == exchange || begins == continues)
    return refuse(step, connection, ReasonCode::protocol_error, "unexpected AUTH packet");
  if (begins) begin_exchange(connection);
  continue_exchange(step, connection, packet.properties);
}

}  // namespace tandemq
