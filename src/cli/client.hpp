// AdminClient sends a command to the admin socket of a broker and waits for the response. It never
// retries; poll_until() does. An error has the cause no_broker, usage, or other if the broker
// refused the command. Used by the main thread.
#pragma once

#include "base/json.hpp"
#include "base/os/path_owner.hpp"
#include "base/result.hpp"
#include "base/time.hpp"

#include <chrono>
#include <functional>
#include <string>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

namespace tandemq {

class AdminClient {
 public:
  // Receives each line as it arrives, without its line feed. Returns false to cancel the command.
  using LineReader = std::function<bool(std::string_view line)>;
  // Receives the unread bytes of a response whenever more have arrived, and removes those that it
  // has used. Returns false to cancel the command.
  using ByteReader = std::function<bool(std::string& unread)>;

  // `timeout` is the longest wait for data from the broker. The broker itself gives up on a command
  // after 5 s.
  explicit AdminClient(std::string socket_path, Milliseconds timeout = 30s)
      : socket_path_(std::move(socket_path)), timeout_(timeout) {}

  // From now on, asks the user about a command that is refused for its harm, and repeats it with
  // "force" if the user agrees.
  void enable_confirmation() { confirms_ = true; }

  // Sends a command to the broker, and passes each line of the response to `read_line`. With `live`
  // there is no timeout. Cancelling through `read_line` counts as success.
  Result<void> run(std::string_view command, const Json& arguments, bool live,
                   const LineReader& read_line) const;
  // Works like run() for a response that is not only lines, but never asks the user.
  Result<void> send(std::string_view command, const Json& arguments, bool live,
                    const ByteReader& read_bytes) const;
  // Runs a command whose response is one object, and returns that object.
  [[nodiscard]] Result<Json> ask(std::string_view command,
                                 const Json& arguments = Json::object()) const;
  // Runs a command and returns all its rows. Fails if the response ends with an error.
  [[nodiscard]] Result<std::vector<Json>> ask_rows(std::string_view command,
                                                   const Json& arguments = Json::object()) const;
  // Returns the user that controls the socket. Root opens the paths in a response as this user.
  [[nodiscard]] UnixUser broker_user() const;
  [[nodiscard]] const std::string& socket_path() const { return socket_path_; }

 private:
  std::string socket_path_;
  Milliseconds timeout_;
  bool confirms_ = false;
};

inline constexpr Milliseconds kAdminPollInterval = 50ms;

// Calls `attempt` until its result converts to true or `timeout` has passed, and at least once.
// Returns the last result.
template <class Attempt>
auto poll_until(Milliseconds timeout, const Attempt& attempt) {
  const auto deadline = std::chrono::steady_clock::now() + timeout;
  while (true) {
    auto result = attempt();
    if (result || std::chrono::steady_clock::now() >= deadline) return result;
    std::this_thread::sleep_for(kAdminPollInterval);
  }
}

}  // namespace tandemq
