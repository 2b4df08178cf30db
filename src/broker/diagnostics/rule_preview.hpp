// rule_preview: predicts what a change of the access rules does to the existing subscriptions,
// wills and recent publishers. The core thread copies the sessions page by page with
// list_rights_holders(). RulePreview judges each page on another thread, and asks the same Access
// functions that the broker asks. A shared subscription is judged as if it were alone in its group.
#pragma once

#include "access/access.hpp"
#include "access/sample_topics.hpp"
#include "broker/context.hpp"
#include "broker/diagnostics/inspect.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace tandemq {

// A session with what the rules depend on. One with many filters comes in several parts.
struct RightsHolder {
  SessionId session{};
  std::string client_id;
  std::string user;
  std::vector<std::string> roles;
  std::string topic_rules;
  std::uint16_t listener = 0;
  bool connected = false;
  Instant opened_at;
  std::vector<std::string> filters;
  std::string will_topic;  // Empty without a will, and in all parts but the first.
  std::string will_user;
};
// Returns the next page of sessions, without those that are exempt from the rules. Core thread.
std::vector<RightsHolder> list_rights_holders(const BrokerContext& context,
                                              SubscriptionCursor& cursor);

// Returns `access` with `draft` in place of the ACL file at `path`. The path of the node's own
// rules is config.auth.acl_file, even if that is empty.
Access with_draft_rules(const Access& access, const Config& config, std::string_view path,
                        const std::shared_ptr<const Acl>& draft);

enum class RuleEffect : std::uint8_t {
  stops,            // A subscription receives something now, and then nothing.
  less,             // It loses some topics, and keeps others.
  differs,          // It loses some topics, and gains others.
  more,             // It keeps its topics, and gains others.
  starts,           // It receives nothing now, and then something.
  will_refused,     // A will may be published now, and then not.
  publish_refused,  // A client may no longer publish to a topic that it has recently used.
};
inline constexpr std::size_t kRuleEffects = 7;
std::string_view name(RuleEffect effect);

struct RuleExample {
  std::string client_id;  // The texts are excerpts.
  std::string user;
  bool connected = false;
  std::string filter;  // Empty for a will or a publisher.
  std::string topic;   // A topic that is lost, or else one that is gained. "+" is any other level.
};

class RulePreview {
 public:
  static constexpr std::size_t kExamplesMax = 20;  // For each effect.

  struct Total {
    std::uint64_t count = 0;  // Subscriptions, wills or topics.
    std::uint64_t clients = 0;
    std::vector<RuleExample> examples;
    SessionId last = SessionId::none;  // The session that was counted last.
  };

  // Both Access objects must outlive the preview, and differ only in their ACLs. Once `is_late`
  // returns true, the remaining subscriptions count as unchecked.
  RulePreview(const Access& before, const Access& after, std::function<bool()> is_late);

  // Remembers a page of History::page_published(). Call it for all pages before add().
  void add_published(std::vector<History::TopicRow> rows);
  void add(const RightsHolder& holder);

  [[nodiscard]] const Total& total(RuleEffect effect) const {
    return totals_[static_cast<std::size_t>(effect)];
  }
  // Returns "14 subscriptions of 3 clients would stop receiving."
  [[nodiscard]] std::string summary(RuleEffect effect) const;
  [[nodiscard]] std::uint64_t checked() const { return checked_; }  // Subscriptions.
  [[nodiscard]] std::uint64_t unchecked() const { return unchecked_; }

 private:
  void add_subscription(const RightsHolder& holder, const PrincipalView& client,
                        std::span<const AclChange> changes, const std::string& filter);
  void add_publisher(const RightsHolder& holder, const PrincipalView& client);
  void record(RuleEffect effect, const RightsHolder& holder, std::string_view filter,
              std::string_view topic);

  const Access& before_;
  const Access& after_;
  std::function<bool()> is_late_;
  std::vector<AclChange> offline_changes_;  // The distinct ACLs of all listeners.
  // The time of the latest message of each session on each topic.
  std::map<SessionId, std::map<std::string, Instant>> published_;
  std::array<Total, kRuleEffects> totals_;
  std::uint64_t checked_ = 0;
  std::uint64_t unchecked_ = 0;
};

}  // namespace tandemq
