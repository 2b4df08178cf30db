#include "storage/state/state.hpp"

#include "base/checksum.hpp"
#include "base/fmt.hpp"
#include "storage/state/rows.hpp"

#include <algorithm>
#include <bit>
#include <iterator>
#include <map>
#include <numeric>
#include <string>

namespace tandemq {
namespace {

// Sums checksums, so that the order in which things are visited does not matter.
class DigestSum {
 public:
  template <class Fill>
  void add(std::uint64_t kind, Fill fill) {
    bytes_.clear();
    Writer writer(bytes_);
    fill(writer);
    sum_ += checksum(bytes_, kind);
  }
  void add(std::uint64_t digest) { sum_ += digest; }
  [[nodiscard]] std::uint64_t value() const { return sum_; }

 private:
  std::string bytes_;
  std::uint64_t sum_ = 0;
};

enum DigestPart : std::uint64_t {
  kSession = 1,
  kFilter,
  kDelivery,
  kIncoming,
  kMessage = kMessageDigest,
  kRetained,
  kWill,
  kTerm,
  kCounts,
  kSiteBlock,
  kBridgeSet,
  kSiteNamed,
  kSparkplugNoted
};

void write_time(Writer& writer, Instant at) {
  writer.u64(static_cast<std::uint64_t>(at.ms));
}

void digest_delivery(DigestSum& sum, SessionId session, std::size_t i, const Delivery& delivery) {
  sum.add(kDelivery, [&](Writer& w) {
    w.u32(index(session));
    w.u32(static_cast<std::uint32_t>(i));
    w.u64(number(delivery.message_id()));
    w.u64(delivery.share);
    w.u64(delivery.sequence);
    w.u16(delivery.packet_id);
    w.u8(static_cast<std::uint8_t>(delivery.qos));
    w.u8(static_cast<std::uint8_t>(delivery.phase));
    w.u8(delivery.retain ? 1 : 0);
    if (delivery.subscription_ids)
      for (const std::uint32_t id : *delivery.subscription_ids) w.u32(id);
  });
}

void digest_session(DigestSum& sum, const Session& session, const State& state) {
  sum.add(kSession, [&](Writer& w) {
    w.u32(index(session.id));
    w.varint_bytes(session.client_id);
    w.varint_bytes(session.user_name);
    w.u32(session.expiry_s);
    write_time(w, session.opened_at);
    write_time(w, session.suspended_at);
  });
  for (const std::string& filter : session.filters) {
    const Subscription* subscription = state.subscriptions().find(filter, session.id);
    sum.add(kFilter, [&](Writer& w) {
      w.u32(index(session.id));
      w.varint_bytes(filter);
      w.u32(subscription == nullptr ? 0 : subscription->identifier);
      w.u8(subscription == nullptr ? 0xFF : encode_options(subscription->options));
      if (const std::string* from = state.retained_from(session.id, filter)) w.varint_bytes(*from);
    });
  }
  for (const IncomingPublish& one : session.incoming) {
    sum.add(kIncoming, [&](Writer& w) {
      w.u32(index(session.id));
      w.u16(one.packet_id);
      if (one.digest != kNoDigest) w.u32(one.digest);
    });
  }
}

}  // namespace

std::uint64_t State::digest() const {
  DigestSum sum;
  for_each_session([&](const Session& session) {
    if (!session.persistent) return;
    digest_session(sum, session, *this);
    for (std::size_t i = 0; i < session.outgoing.size(); ++i)
      digest_delivery(sum, session.id, i, session.outgoing[i]);
  });
  messages_->for_each_unpacked(
      [&](const StoredMessage& stored) { sum.add(messages_->digest(stored.id)); });
  messages_->for_each_packed([&sum](const PackedMessage& packed) { sum.add(packed.digest); });
  retained_topics_.for_each([&](std::string_view topic, std::uint32_t slot) {
    sum.add(kRetained, [&](Writer& w) {
      w.varint_bytes(topic);
      w.u64(number(retained_[slot]->id));
    });
  });
  for (const auto& will : wills_) {
    sum.add(kWill, [&](Writer& w) {
      write_mutation(w, will.second.will);
      write_time(w, will.second.at);
    });
  }
  for (const TermBegin& begin : terms_) {
    sum.add(kTerm, [&](Writer& w) {
      w.u64(begin.term.counter);
      w.u64(begin.term.node);
      w.u64(begin.first);
    });
  }
  for (const SiteBlock& block : site_messages_.blocks())
    sum.add(kSiteBlock, [&](Writer& w) {
      w.u64(block.number);
      w.bytes(site_block_fields(block));
    });
  for (const auto& bridge : bridges_)
    sum.add(kBridgeSet, [&](Writer& w) { write_mutation(w, bridge.second); });
  for (const auto& note : sparkplug_notes_)
    sum.add(kSparkplugNoted, [&](Writer& w) { write_mutation(w, note.second); });
  if (site_) sum.add(kSiteNamed, [&](Writer& w) { write_mutation(w, *site_); });
  for (const ConfigEntries& entries : entry_groups_) sum.add(entries.digest());
  return sum.value();
}

std::uint64_t State::digest(std::size_t first, std::size_t last) const {
  DigestSum sum;
  for (std::size_t slot = first; slot < std::min(last, sessions_.size()); ++slot) {
    const Session* session = sessions_[slot].get();
    if (session == nullptr || !session->persistent) continue;
    digest_session(sum, *session, *this);
    const std::size_t count = session->outgoing.size();
    sum.add(kCounts, [&](Writer& w) { w.u64(count); });
    for (std::size_t i = 0; i < count; ++i) {
      if (i == kDigestedEnds && count > 2 * kDigestedEnds) i = count - kDigestedEnds;
      const Delivery delivery = session->outgoing[i];
      digest_delivery(sum, session->id, i, delivery);
      if (delivery.message_id() != MessageId::none)
        sum.add(messages_->digest(delivery.message_id()));
    }
  }
  sum.add(kCounts, [&](Writer& w) {
    w.u64(messages_->size());
    w.u64(number(next_message_id_));
    w.u64(retained_topics_.size());
    w.u64(retained_bytes_);
    w.u64(wills_.size());
    w.u64(terms_.empty() ? 0 : terms_.back().first);
    if (site_messages_.size() > 0) w.u64(site_messages_.size());
    if (!bridges_.empty()) w.u64(bridges_.size());
    if (site_) w.u64(site_->name);
    if (!sparkplug_notes_.empty()) w.u64(sparkplug_notes_.size());
  });
  for (const ConfigEntries& entries : entry_groups_) sum.add(entries.digest());
  return sum.value();
}

namespace {

// Collects violations. It builds a message only when a check fails, because a million sessions may
// be checked before a node serves.
class Violations {
 public:
  template <class... Parts>
  void unless(bool holds, const Parts&... parts) {
    if (holds) return;
    std::string text;
    (text.append(parts), ...);
    texts_.push_back(std::move(text));
  }
  void add(std::vector<std::string> texts) {
    std::move(texts.begin(), texts.end(), std::back_inserter(texts_));
  }
  std::vector<std::string> take() { return std::move(texts_); }

 private:
  std::vector<std::string> texts_;
};

// References of packed deliveries are compared as a sum of these, which needs no memory.
std::uint64_t reference_weight(MessageId id) {
  constexpr std::uint64_t kOdd = 0x9E37'79B9'7F4A'7C15;
  const std::uint64_t spread = number(id) * kOdd;
  return (spread ^ (spread >> 32U)) * kOdd;
}

// Counts the references of the queue: in StoredMessage::counted, and for packed deliveries in the
// result.
std::uint64_t check_queue(Violations& violations, const Session& session,
                          const MessageTable& messages) {
  const std::string& name = session.client_id;
  const Outgoing& outgoing = session.outgoing;
  std::uint64_t bytes = 0;
  std::uint64_t packed_weight = 0;
  std::uint64_t previous = 0;
  for (std::size_t i = 0; i < outgoing.size(); ++i) {
    const Delivery delivery = outgoing[i];
    const bool inflight = i < outgoing.inflight_count();
    const bool logged = delivery.message_id() != MessageId::none;
    const bool holds = logged || delivery.message();
    violations.unless(inflight == (delivery.phase != DeliveryPhase::queued), name,
                      ": the in-flight window has a gap");
    violations.unless(inflight == (delivery.packet_id != 0), name,
                      ": packet id outside the window");
    violations.unless((delivery.phase == DeliveryPhase::released) == !holds, name, ": message");
    violations.unless(!inflight || outgoing.find_inflight(delivery.packet_id) == i, name,
                      ": a packet id twice");
    violations.unless(!session.persistent || logged || !holds, name, ": not in the log");
    violations.unless(i == 0 || previous < delivery.sequence, name, ": sequences do not rise");
    previous = delivery.sequence;
    if (delivery.phase == DeliveryPhase::queued) bytes += delivery.size();
    if (i >= outgoing.size() - outgoing.packed_count()) {
      packed_weight += reference_weight(delivery.message_id());
    } else if (const StoredMessage* stored = messages.find_unpacked(delivery.message_id());
               logged && stored != nullptr) {
      ++stored->counted;
    }
  }
  violations.unless(bytes == outgoing.queued_bytes(), name, ": queued bytes are miscounted");
  return packed_weight;
}

// Compares the references with those that were counted. Returns the cost of the bodies in memory.
std::uint64_t check_messages(Violations& violations, MessageTable& messages,
                             std::uint64_t packed_weight) {
  std::uint64_t body_bytes = 0;
  std::size_t in_rows = 0;
  std::size_t packed_count = 0;
  const auto report = [&violations](MessageId id) {
    violations.add({fmt::format("message {}: references", number(id))});
  };
  messages.for_each_unpacked([&](const StoredMessage& stored) {
    if (stored.has_row) ++in_rows;
    if (stored.counted + stored.packed_references != stored.references || stored.references == 0)
      report(stored.id);
    packed_weight -= stored.packed_references * reference_weight(stored.id);
    violations.unless(stored.body || stored.has_row, "a body is neither in memory nor in a row");
    violations.unless(stored.body || stored.counted > 0, "an idle message is not packed");
    if (stored.body) body_bytes += body_cost(stored);
  });
  messages.for_each_packed([&](const PackedMessage& packed) {
    ++packed_count;
    if (packed.references == 0) report(packed.id);
    packed_weight -= packed.references * reference_weight(packed.id);
  });
  violations.unless(packed_weight == 0, "the references of packed deliveries are miscounted");
  violations.unless(packed_count == messages.packed_count(), "the packed messages are miscounted");
  in_rows += packed_count;
  for (const auto& [first, row] : messages.rows()) in_rows -= row.alive;
  violations.unless(in_rows == 0, "the messages of a row are miscounted");
  return body_bytes;
}

void check_retained_walks(Violations& violations, const Session* session,
                          const RetainedWalks& walks) {
  for (const auto& walk : walks)
    violations.unless(session != nullptr && session->filters.contains(walk.first),
                      "retained messages are owed without a subscription: ", walk.first);
}

std::size_t count_bits(const std::map<std::uint64_t, RetainedBits>& blocks) {
  std::size_t count = 0;
  for (const auto& block : blocks)
    count = std::transform_reduce(
        block.second.begin(), block.second.end(), count, std::plus<>(),
        [](std::uint8_t byte) { return static_cast<std::size_t>(std::popcount(byte)); });
  return count;
}

}  // namespace

std::vector<std::string> State::check() const {
  Violations violations;
  messages_->for_each_unpacked([](const StoredMessage& stored) { stored.counted = 0; });
  std::uint64_t packed_weight = 0;
  std::uint64_t queued = 0;
  std::size_t deepest = 0;
  std::uint64_t inflight = 0;
  std::size_t persistent = 0;
  std::map<std::string, std::size_t, std::less<>> by_user;
  std::size_t filters = 0;
  std::size_t filter_bytes = 0;
  std::size_t sessions = 0;
  for_each_session([&](const Session& session) {
    const std::string& name = session.client_id;
    ++sessions;
    violations.unless(find_session(name) == &session, name, ": not found by its client id");
    filters += session.filters.size();
    filter_bytes += session.filter_bytes;
    queued += session.outgoing.queued_count();
    deepest = std::max(deepest, session.outgoing.queued_count());
    inflight += session.outgoing.inflight_count();
    if (session.persistent) ++persistent;
    if (session.persistent && !session.user_name.empty()) ++by_user[session.user_name];
    for (const std::string& filter : session.filters)
      violations.unless(subscriptions_.find(filter, session.id) != nullptr, name,
                        ": not indexed: ", filter);
    violations.unless(std::ranges::is_sorted(session.incoming, {}, &IncomingPublish::packet_id),
                      name, ": incoming");
    packed_weight += check_queue(violations, session, *messages_);
  });
  retained_topics_.for_each([&](std::string_view topic, std::uint32_t slot) {
    const StoredMessage& held = *retained_[slot];
    violations.unless(held.retained && held.body && held.body->topic == topic, "retained: ", topic);
    ++held.counted;
  });
  violations.unless(
      count_bits(retained_blocks_) + marks_.unwritten_retained == retained_topics_.size(),
      "the retained messages of the tables are miscounted");
  for (const auto& [id, walks] : retained_walks_)
    check_retained_walks(violations, session(id), walks);
  const std::uint64_t body_bytes = check_messages(violations, *messages_, packed_weight);
  violations.unless(queued == queues_.messages(), "the number of queued deliveries is miscounted");
  violations.unless(deepest == queues_.deepest(), "the deepest queue is miscounted");
  violations.unless(inflight == inflight_count_,
                    "the number of deliveries in flight is miscounted");
  violations.unless(persistent == persistent_count_,
                    "the number of persistent sessions is miscounted");
  violations.unless(by_user == persistent_by_user_,
                    "the persistent sessions of a user are miscounted");
  std::size_t will_bytes = 0;
  for (const auto& will : wills_) will_bytes += will.second.will.message->size();
  violations.unless(will_bytes == will_bytes_, "the bytes of wills are miscounted");
  violations.unless(sessions == by_client_.size(), "a client id without a session");
  violations.unless(filters == subscriptions_.size(), "subscriptions without a session");
  violations.unless(filter_bytes == filter_bytes_, "the bytes of filters are miscounted");
  violations.unless(body_bytes == body_bytes_, "the bytes of bodies are miscounted");
  violations.add(site_messages_.check());
  return violations.take();
}

}  // namespace tandemq
