// LoginReview runs revoke_logins() for one new configuration, and carries the counts from the core
// thread to the thread of ConfigService. Copies share their state.
#pragma once

#include "admin/handlers/ask.hpp"
#include "broker/clients/revocation.hpp"
#include "node/built_config.hpp"

#include <memory>
#include <set>
#include <string>
#include <vector>

namespace tandemq {

// Returns the lines of a primary's response to a change that a standby cannot know itself: the
// counts of the review, and the last line, which names the version.
std::vector<std::string> outcome_lines(const std::vector<Json>& rows);

class LoginReview {
 public:
  // `proposal` is null if the configuration changes without a new version.
  explicit LoginReview(const ConfigProposal* proposal);

  // Starts the review, unless the change only adds users. Call either this or skip(), once.
  void start(Primary& primary, Instant now, bool only_users) const;
  void skip() const { reply_(RevocationCounts{}); }
  // Blocks until the review has ended, and returns the lines for the operator.
  [[nodiscard]] std::vector<std::string> wait(const asio::io_context& core) const;

 private:
  using Users = std::set<std::string, std::less<>>;

  Reply<RevocationCounts> reply_;
  std::shared_ptr<Users> removed_ = std::make_shared<Users>();
  bool discards_queues_ = false;
  bool keeps_passwords_ = false;  // Whether all earlier passwords are known to stay valid.
};

}  // namespace tandemq
