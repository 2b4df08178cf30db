// PairWire: the connection of `pair join` to `pair create`: TLS 1.3 by the code that the operator
// has typed, and lines of JSON. Both ends wait, at most as long as they say; SIGINT, SIGTERM and
// SIGHUP end each wait, so that what was begun can be undone. Called by main, its thread.
#pragma once

#include "admin/json.hpp"
#include "base/result.hpp"

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include <openssl/types.h>

namespace tandemq {

// From now on these signals only end waits.
void catch_interruptions();
bool is_interrupted();

class Descriptor {
 public:
  explicit Descriptor(int number = -1) : number_(number) {}
  ~Descriptor();
  Descriptor(Descriptor&& other) noexcept : number_(std::exchange(other.number_, -1)) {}
  Descriptor& operator=(Descriptor&& other) noexcept {
    std::swap(number_, other.number_);
    return *this;
  }
  [[nodiscard]] int number() const { return number_; }

 private:
  int number_;
};

class PairWire {
 public:
  enum class Side : std::uint8_t { create, join };

  // The error says whether the code was wrong.
  static Result<PairWire> open(Descriptor socket, Side side, const std::string& code);

  Result<void> send(const Json& message);
  Result<Json> receive(std::chrono::milliseconds patience);
  // While the other side should only wait: an error if it has given up. Does not wait.
  Result<void> check_waiting();

 private:
  PairWire(Descriptor socket, std::shared_ptr<SSL> tls)
      : socket_(std::move(socket)), tls_(std::move(tls)) {}

  Descriptor socket_;
  std::shared_ptr<SSL> tls_;
  std::string input_;
};

// A listening socket for all addresses.
Result<Descriptor> listen_for_join(std::uint16_t port);
// The next machine that connects.
Result<Descriptor> accept_join(const Descriptor& listener, std::chrono::milliseconds patience);
Result<Descriptor> connect_to_create(const std::string& host, std::uint16_t port);

}  // namespace tandemq
