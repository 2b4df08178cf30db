// LoginQueue: orders the logins that wait to be checked. Clients whose session has subscriptions
// come first. Then network addresses take turns, each in order of arrival. Every fourth turn goes
// to the other clients, so they do not starve. The queue is bounded, and one address can fill only
// half of it.
// Pure. Owned by the broker's Logins; core thread.
#pragma once

#include "base/ids.hpp"
#include "base/time.hpp"

#include <array>
#include <cstddef>
#include <list>
#include <map>
#include <optional>
#include <string>
#include <unordered_map>

namespace tandemq {

class LoginQueue {
 public:
  static constexpr std::size_t kWaitingMax = 32'768;  // Logins, about 150 bytes each.

  struct Login {
    ConnectionId connection{};
    Instant since;
  };

  LoginQueue() = default;
  LoginQueue(const LoginQueue&) = delete;
  LoginQueue& operator=(const LoginQueue&) = delete;

  // Queues a login, or returns false if there is no room. `known` says that the client's session
  // has subscriptions.
  [[nodiscard]] bool put(const Login& login, const std::string& network, bool known);
  [[nodiscard]] std::optional<ConnectionId> take_next();
  void remove(ConnectionId connection);  // Does nothing if the login is not queued.

  [[nodiscard]] std::size_t size() const { return positions_.size(); }
  // Returns the arrival time of the oldest login, or never() if the queue is empty.
  [[nodiscard]] Instant oldest() const;

 private:
  using Line = std::list<Login>;
  struct Group {
    std::map<std::string, Line> lines;  // The waiting logins of each network.
    std::string served;                 // The network that had the last turn.
  };
  struct Position {
    Group* group;
    std::map<std::string, Line>::iterator line;
    Line::iterator login;
  };

  std::array<Group, 2> groups_;  // The known clients, then the others.
  std::unordered_map<ConnectionId, Position> positions_;
  std::size_t turns_ = 0;
};

}  // namespace tandemq
