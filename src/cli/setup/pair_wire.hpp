// PairWire: the connection of `pair join` to `pair create`: TLS 1.3 by the code that the operator
// has typed, and lines of JSON. Both ends wait, at most as long as they say; SIGINT, SIGTERM and
// SIGHUP end each wait, so that what was begun can be undone. Called by main, its thread.
#pragma once

#include "base/json.hpp"
#include "base/result.hpp"
#include "base/time.hpp"
#include "os/descriptor.hpp"

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include <openssl/types.h>

namespace tandemq {

// From now on these signals only end waits.
void catch_interruptions();
bool is_interrupted();

class PairWire {
 public:
  // Opens the joining end. The error says whether the code was wrong.
  static Result<PairWire> open(Descriptor socket, const std::string& code);
  // Returns the first connection to `listener` that proves `code`; fails at `deadline` or on a
  // signal. Handshakes run side by side, so no other connection delays or ends the wait.
  // `on_wrong_code` gets the address of each caller whose handshake was refused.
  static Result<PairWire> accept(const Descriptor& listener, const std::string& code,
                                 std::chrono::steady_clock::time_point deadline,
                                 const std::function<void(const std::string&)>& on_wrong_code);

  Result<void> send(const Json& message);
  Result<Json> receive(Milliseconds timeout);
  // While the other side should only wait: an error if it has given up. Does not wait.
  Result<void> check_waiting();
  // Sends "done" and waits for the decision of the joining side, also after a signal. Fails if that
  // side has given up meanwhile. Succeeds if the connection is lost, because a joining side that is
  // in sync then keeps its changes, too.
  Result<void> finish(const std::string& text);

 private:
  PairWire(Descriptor socket, std::shared_ptr<SSL> tls)
      : socket_(std::move(socket)), tls_(std::move(tls)) {}

  Descriptor socket_;
  std::shared_ptr<SSL> tls_;
  std::string input_;
  bool interruptible_ = true;  // Whether a signal ends send() and receive().
};

// A listening socket for all addresses.
Result<Descriptor> listen_for_join(std::uint16_t port);
Result<Descriptor> connect_to_inviter(const std::string& host, std::uint16_t port);

}  // namespace tandemq
