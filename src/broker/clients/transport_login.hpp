// TransportLogin holds what a client has proven before its CONNECT, with a certificate or a
// pre-shared key. The network layer derives from it to keep the proof itself. Part of an Origin.
// Immutable once it is shared; any thread.
#pragma once

#include "base/lifetime.hpp"

#include <optional>
#include <string>
#include <utility>

#include <boost/smart_ptr/intrusive_ptr.hpp>
#include <boost/smart_ptr/intrusive_ref_counter.hpp>

namespace tandemq {

struct TransportLogin : boost::intrusive_ref_counter<TransportLogin> {
  virtual ~TransportLogin() = default;

  // The user name in the certificate, or the key's identity. Empty if the certificate names no
  // user, and unset if the listener does not take user names from there.
  std::optional<std::string> user;
  Lifetime lifetime;  // The lifetime of the client's certificate that ends first, if it has any.
  // A short text that identifies the certificates or the key. The client's will stores it, so that
  // a revocation also reaches a client that is offline. Empty if a proxy has checked the client.
  std::string receipt;
};
using TransportLoginRef = boost::intrusive_ptr<const TransportLogin>;

// Returns the login of a user whose certificate somebody else has checked, such as a proxy.
inline TransportLoginRef certified_user(std::string user) {
  const boost::intrusive_ptr<TransportLogin> login(new TransportLogin);
  login->user = std::move(user);
  return login;
}

}  // namespace tandemq
