#include "access/login_queue.hpp"

#include <algorithm>
#include <iterator>

namespace tandemq {
namespace {

constexpr std::size_t kTurnOfOthers = 4;

}  // namespace

bool LoginQueue::put(const Login& login, const std::string& network, bool known) {
  Group& group = groups_[known ? 0 : 1];
  const auto there = group.lines.find(network);
  const std::size_t waiting = there == group.lines.end() ? 0 : there->second.size();
  if (size() >= kWaitingMax || waiting >= kWaitingMax - size()) return false;
  const auto line = group.lines.try_emplace(network).first;
  line->second.push_back(login);
  positions_[login.connection] = {&group, line, std::prev(line->second.end())};
  return true;
}

std::optional<ConnectionId> LoginQueue::take_next() {
  if (positions_.empty()) return std::nullopt;
  const bool others_turn = ++turns_ % kTurnOfOthers == 0;
  Group* group = &groups_[others_turn ? 1 : 0];
  if (group->lines.empty()) group = &groups_[others_turn ? 0 : 1];
  auto line = group->lines.upper_bound(group->served);
  if (line == group->lines.end()) line = group->lines.begin();
  group->served = line->first;
  const ConnectionId next = line->second.front().connection;
  remove(next);
  return next;
}

void LoginQueue::remove(ConnectionId connection) {
  const auto found = positions_.find(connection);
  if (found == positions_.end()) return;
  const Position position = found->second;
  positions_.erase(found);
  position.line->second.erase(position.login);
  if (position.line->second.empty()) position.group->lines.erase(position.line);
}

Instant LoginQueue::oldest() const {
  Instant oldest = Instant::never();
  for (const Group& group : groups_)
    for (const auto& [network, line] : group.lines) oldest = std::min(oldest, line.front().since);
  return oldest;
}

}  // namespace tandemq
