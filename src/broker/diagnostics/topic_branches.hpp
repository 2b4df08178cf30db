// TopicView reports the children of some branches, and after that only their changes, so that a
// person can browse a million topics level by level. It joins the topics that the TopicMeter has
// seen with the retained ones. Core thread; the reports are plain values.
#pragma once

#include "base/time.hpp"
#include "broker/context.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace tandemq {

// The last message to a topic, as far as the broker knows it.
struct LastValue {
  Instant at;  // Zero if none is known.
  std::size_t payload_bytes = 0;
  // The whole payload of a retained message, otherwise its beginning, if that is still kept. Valid
  // until the broker's next step.
  std::optional<std::string_view> payload;
  MessageRef retained;       // The topic's retained message, or null.
  bool is_retained = false;  // Whether the last message is that one.
};
LastValue last_value_of(const BrokerContext& context, std::string_view topic);

// A child of a branch.
struct TopicBranch {
  static constexpr std::uint32_t kRetainedCountMax = 10'000;

  std::string topic;               // The full path, such as "plant/line1", or its excerpt.
  bool retained = false;           // Whether exactly this topic has a retained message.
  bool has_more = false;           // Whether there are topics below it.
  std::uint32_t topics_below = 0;  // The topics below it with a message since counting began.
  // The retained messages below it, up to kRetainedCountMax. Nothing until they are counted.
  std::optional<std::uint32_t> retained_below;
  double per_s = 0;  // The recent rate of messages to it and below it.
  Instant last;      // The time of the last of them, or zero.
  // Whether messages keep arriving below it. Meanwhile a change of `last` alone is not reported.
  bool is_busy = false;
  Instant value_at;                  // The time of the last message to exactly this topic, or zero.
  std::size_t payload_bytes = 0;     // The size of its payload.
  std::optional<std::string> value;  // The first 256 bytes, if they are requested and still kept.
};

// The listed children of a branch.
struct BranchListing {
  std::string start;                // As given to TopicView.
  std::vector<std::string> names;   // Their last levels, in byte order.
  std::optional<std::string> next;  // The last level of the first child beyond the limit.
};

struct TopicChanges {
  std::vector<TopicBranch> rows;        // The children that are new or have changed.
  std::vector<BranchListing> listings;  // The branches whose list of children has changed.
  bool is_complete = false;             // False if branches remain for the next call.
  bool is_counting = false;             // Whether retained messages remain to be counted.
  bool has_left_out = false;            // Whether the meter had no room for some topics.
  Instant since;                        // The time when counting began.
};

// Returns the branch of a start with its final '/', or "" for the root.
std::string_view branch_of_start(std::string_view start);

class TopicView {
 public:
  // A start is a branch and a '/', optionally followed by the name at which the list begins: "a/"
  // lists all children of "a", "a/m" those from "a/m" on, and "" the first level. Each branch lists
  // up to `limit` children.
  TopicView(const std::vector<std::string>& starts, std::size_t limit, bool with_values);

  // Returns the changes since the last call; at first, everything. A TopicWatch must be running.
  TopicChanges poll(const BrokerContext& context, Instant now);

 private:
  // Estimates a rate from the times of messages, so that it is exact for a periodic topic.
  class Rate {
   public:
    double update(std::uint32_t count, Instant last, Instant since, Instant now);

   private:
    std::uint32_t count_ = 0;  // The count and the time at which the next measurement begins.
    Instant at_;
    Milliseconds span_{};  // The duration of the last measurement.
    double per_s_ = 0;
    bool is_measured_ = false;
  };
  struct Child {
    std::uint32_t node = 0;  // Its number in the meter; 0 until it has one.
    bool has_retained_below = false;
    std::optional<std::uint32_t> retained_below;
    Rate rate;
    TopicBranch reported;  // Without its texts.
    std::uint32_t reported_messages = 0;
    Instant reported_at;  // Zero if the child is new.
  };
  struct Branch {
    std::string start;
    std::map<std::string, Child, std::less<>> children{};  // By path; one more than the limit.
    bool is_listed = false;                                // Whether `children` has been reported.
    std::uint32_t newest_node = 0;   // The newest child in the meter that has been examined.
    std::uint64_t generation = 0;    // The meter's generation at that time.
    std::size_t retained_count = 0;  // The number of all retained messages at the last search.
    Instant searched_at{};
    Instant recount_at{};
  };

  Child* obtain(Branch& branch, std::string_view path) const;
  void find_children(const BrokerContext& context, Branch& branch, Instant now);
  void search_meter(const TopicMeter& meter, Branch& branch);
  void search_retained(const TopicTree& tree, Branch& branch, Instant now);
  void report(const BrokerContext& context, Branch& branch, Instant now, TopicChanges& changes);
  std::optional<TopicBranch> changed_row(const BrokerContext& context, const std::string& path,
                                         Child& child, Instant now) const;

  std::vector<Branch> branches_;
  std::size_t limit_;
  bool with_values_;
  std::size_t next_ = 0;  // The index of the branch at which the next poll() continues.
  std::size_t work_ = 0;  // The visits of the current poll().
  bool is_counting_ = false;
};

}  // namespace tandemq
