// RuleTree holds the ACL rules of one user, group or role, or all patterns, as a tree of topic
// levels. The cost of a check depends on the topic's levels, not on the number of rules. Owned by
// an Acl. It is built once, and then any thread may read it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <limits>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

namespace tandemq {

// A set of combinations of QoS and RETAIN flag, one bit each.
using PacketVariants = std::uint8_t;
inline constexpr PacketVariants kAllVariants = 0b111'111;
inline constexpr PacketVariants kRetainedVariants = 0b111'000;
constexpr PacketVariants packet_variant(auto qos, bool retain) {
  return static_cast<PacketVariants>((retain ? 8U : 1U) << static_cast<unsigned>(qos));
}

// The client whose rights are checked. Must not outlive the strings that it refers to.
struct PrincipalView {
  std::string_view client_id;
  std::string_view user;  // Empty: anonymous.
  // Roles supplied by the login. Roles that the ACL assigns are looked up by user name.
  std::span<const std::string> roles{};
  // True for tandemqctl and our own bridges, which are exempt from all rules.
  bool is_operator = false;
  // The number of the listener whose rules apply, or 0 for the node's rules.
  std::uint16_t listener = 0;
  std::string_view topic_rules{};          // The login's rules (access/topic_rules.hpp), or empty.
  PacketVariants variants = kAllVariants;  // The variants of which topic_rules must allow one.
};

// A transparent hash, so that tables with string keys can be searched with a string_view.
struct TextHash {
  using is_transparent = void;
  std::size_t operator()(std::string_view text) const {
    return std::hash<std::string_view>{}(text);
  }
};

// Returns whether a client id or user name must not be substituted into a pattern: it contains '+'
// or '#', which would act as wildcards, or has more than 1,024 bytes. A name with '/' is safe, and
// expands to several levels.
bool is_unsafe_name(std::string_view name);

// Returns the pattern with the client id in place of %c, and the user name in place of %u.
std::string expand_pattern(std::string_view pattern, const PrincipalView& client);

enum class RuleKind : std::uint8_t { read, write, read_write, subscribe, deny };

// The rules that matched a topic: the first line of each kind in the file, or kNoLine.
struct RuleHits {
  static constexpr std::uint32_t kNoLine = std::numeric_limits<std::uint32_t>::max();
  std::uint32_t read = kNoLine;
  std::uint32_t write = kNoLine;
  std::uint32_t subscribe = kNoLine;
  std::uint32_t deny = kNoLine;
};

class RuleTree {
 public:
  RuleTree();

  // Adds a rule for a valid topic filter. `line` is the rule's line number in the ACL file.
  void add_topic(std::string_view filter, RuleKind kind, std::uint32_t line);
  // Adds a rule in which %c stands for the client id and %u for the user name.
  void add_pattern(std::string_view pattern, RuleKind kind, std::uint32_t line);

  // Adds to `hits` every rule that matches the topic.
  void match(std::string_view topic, const PrincipalView& client, RuleHits& hits) const;
  // Adds to `hits` every read and write rule that matches some topic of the filter, and every
  // subscribe and deny rule that matches all of them.
  void overlap(std::string_view filter, const PrincipalView& client, RuleHits& hits) const;
  // Appends the lines of the read and deny rules that match some topic of the filter. Here a
  // wildcard of the filter also matches a first level that begins with '$'.
  void list_read_rules(std::string_view filter, const PrincipalView& client,
                       std::vector<std::uint32_t>& lines) const;
  // Returns a hash of the rules, which does not depend on their lines or order.
  [[nodiscard]] std::uint64_t digest() const { return digest_; }
  [[nodiscard]] bool empty() const { return nodes_.size() == 1; }  // Only the root exists.
  [[nodiscard]] bool has_subscribe_rules() const { return has_subscribe_rules_; }

 private:
  static constexpr std::uint32_t kRoot = 0;  // Never a child, so it also means "no child".

  using Children = std::unordered_map<std::string, std::uint32_t, TextHash, std::equal_to<>>;
  // A prefix of filters. Children are indices of nodes_; kRoot means none.
  struct Node {
    Children literals;
    Children templates;  // Levels with %c or %u.
    std::uint32_t plus = 0;
    RuleHits here;   // The rules whose filter ends with this level.
    RuleHits below;  // The rules whose filter ends with "#" after this level.
  };
  class Match;
  class Overlap;

  void add(std::string_view filter, bool is_pattern, RuleKind kind, std::uint32_t line);
  std::uint32_t obtain_child(std::uint32_t parent, std::string_view level, bool is_template);
  // Adds a deny rule to `hits` if a deny pattern uses %c or %u and the client's id or user name
  // cannot be substituted for it (is_unsafe_name()).
  void deny_unsafe(const PrincipalView& client, RuleHits& hits) const;

  std::vector<Node> nodes_;
  std::uint64_t digest_ = 0;
  // The lines of the first deny patterns with %c and with %u.
  std::uint32_t deny_by_client_ = RuleHits::kNoLine;
  std::uint32_t deny_by_user_ = RuleHits::kNoLine;
  bool has_subscribe_rules_ = false;
};

}  // namespace tandemq
