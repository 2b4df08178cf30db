#include "session/state.hpp"

#include "base/checksum.hpp"
#include "session/rows.hpp"

#include <algorithm>
#include <bit>
#include <iterator>
#include <map>
#include <numeric>
#include <string>

#include <fmt/core.h>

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

enum Kind : std::uint64_t {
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
    if (!session.durable) return;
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
  sum.add(config_.digest());
  return sum.value();
}

std::uint64_t State::digest(std::size_t first, std::size_t last) const {
  DigestSum sum;
  for (std::size_t slot = first; slot < std::min(last, sessions_.size()); ++slot) {
    const Session* session = sessions_[slot].get();
    if (session == nullptr || !session->durable) continue;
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
  sum.add(config_.digest());
  return sum.value();
}

namespace {

// Collects sentences, and makes them only if something is wrong: a million sessions are checked
// before a node serves.
class Broken {
 public:
  template <class... Parts>
  void unless(bool holds, const Parts&... parts) {
    if (holds) return;
    std::string sentence;
    (sentence.append(parts), ...);
    sentences_.push_back(std::move(sentence));
  }
  void add(std::vector<std::string> sentences) {
    std::move(sentences.begin(), sentences.end(), std::back_inserter(sentences_));
  }
  std::vector<std::string> take() { return std::move(sentences_); }

 private:
  std::vector<std::string> sentences_;
};

// References of packed deliveries are compared as a sum of these, which needs no memory.
std::uint64_t reference_weight(MessageId id) {
  constexpr std::uint64_t kOdd = 0x9E37'79B9'7F4A'7C15;
  const std::uint64_t spread = number(id) * kOdd;
  return (spread ^ (spread >> 32U)) * kOdd;
}

// Counts the references of the queue: in StoredMessage::counted, and for packed deliveries in the
// result.
std::uint64_t check_queue(Broken& broken, const Session& session, const MessageTable& messages) {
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
    broken.unless(inflight == (delivery.phase != DeliveryPhase::queued), name, ": window is torn");
    broken.unless(inflight == (delivery.packet_id != 0), name, ": packet id outside the window");
    broken.unless((delivery.phase == DeliveryPhase::released) == !holds, name, ": message");
    broken.unless(!inflight || outgoing.find_inflight(delivery.packet_id) == i, name,
                  ": a packet id twice");
    broken.unless(!session.durable || logged || !holds, name, ": not in the log");
    broken.unless(i == 0 || previous < delivery.sequence, name, ": sequences do not rise");
    previous = delivery.sequence;
    if (delivery.phase == DeliveryPhase::queued) bytes += delivery.size();
    if (i >= outgoing.size() - outgoing.packed_count()) {
      packed_weight += reference_weight(delivery.message_id());
    } else if (const StoredMessage* stored = messages.find_unpacked(delivery.message_id());
               logged && stored != nullptr) {
      ++stored->counted;
    }
  }
  broken.unless(bytes == outgoing.queued_bytes(), name, ": queued bytes are miscounted");
  return packed_weight;
}

// Compares the references with those that were counted. Returns the cost of the bodies in memory.
std::uint64_t check_messages(Broken& broken, MessageTable& messages, std::uint64_t packed_weight) {
  std::uint64_t body_bytes = 0;
  std::size_t tabled = 0;
  std::size_t packed_count = 0;
  const auto report = [&broken](MessageId id) {
    broken.add({fmt::format("message {}: references", number(id))});
  };
  messages.for_each_unpacked([&](const StoredMessage& stored) {
    if (stored.tabled) ++tabled;
    if (stored.counted + stored.packed_references != stored.references || stored.references == 0)
      report(stored.id);
    packed_weight -= stored.packed_references * reference_weight(stored.id);
    broken.unless(stored.body || stored.tabled, "a body that is nowhere");
    broken.unless(stored.body || stored.counted > 0, "an idle message is not packed");
    if (stored.body) body_bytes += body_cost(stored);
  });
  messages.for_each_packed([&](const PackedMessage& packed) {
    ++packed_count;
    if (packed.references == 0) report(packed.id);
    packed_weight -= packed.references * reference_weight(packed.id);
  });
  broken.unless(packed_weight == 0, "the references of packed deliveries are miscounted");
  broken.unless(packed_count == messages.packed_count(), "the packed messages are miscounted");
  tabled += packed_count;
  for (const auto& [first, row] : messages.rows()) tabled -= row.alive;
  broken.unless(tabled == 0, "the messages of a row are miscounted");
  return body_bytes;
}

void check_retained_walks(Broken& broken, const Session* session, const RetainedWalks& walks) {
  for (const auto& walk : walks)
    broken.unless(session != nullptr && session->filters.contains(walk.first),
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
  Broken broken;
  messages_->for_each_unpacked([](const StoredMessage& stored) { stored.counted = 0; });
  std::uint64_t packed_weight = 0;
  std::uint64_t queued = 0;
  std::size_t deepest = 0;
  std::uint64_t inflight = 0;
  std::size_t durable = 0;
  std::map<std::string, std::size_t, std::less<>> by_user;
  std::size_t filters = 0;
  std::size_t filter_bytes = 0;
  std::size_t sessions = 0;
  for_each_session([&](const Session& session) {
    const std::string& name = session.client_id;
    ++sessions;
    broken.unless(find_session(name) == &session, name, ": not found by its client id");
    filters += session.filters.size();
    filter_bytes += session.filter_bytes;
    queued += session.outgoing.queued_count();
    deepest = std::max(deepest, session.outgoing.queued_count());
    inflight += session.outgoing.inflight_count();
    if (session.durable) ++durable;
    if (session.durable && !session.user_name.empty()) ++by_user[session.user_name];
    for (const std::string& filter : session.filters)
      broken.unless(subscriptions_.find(filter, session.id) != nullptr, name,
                    ": not indexed: ", filter);
    broken.unless(std::ranges::is_sorted(session.incoming, {}, &IncomingPublish::packet_id), name,
                  ": incoming");
    packed_weight += check_queue(broken, session, *messages_);
  });
  retained_topics_.for_each([&](std::string_view topic, std::uint32_t slot) {
    const StoredMessage& held = *retained_[slot];
    broken.unless(held.retained && held.body && held.body->topic == topic, "retained: ", topic);
    ++held.counted;
  });
  broken.unless(count_bits(retained_blocks_) + marks_.unwritten_retained == retained_topics_.size(),
                "the retained messages of the tables are miscounted");
  for (const auto& [id, walks] : retained_walks_) check_retained_walks(broken, session(id), walks);
  const std::uint64_t body_bytes = check_messages(broken, *messages_, packed_weight);
  broken.unless(queued == queues_.messages(), "the number of queued deliveries is miscounted");
  broken.unless(deepest == queues_.deepest(), "the deepest queue is miscounted");
  broken.unless(inflight == inflight_count_, "the number of deliveries in flight is miscounted");
  broken.unless(durable == durable_count_, "the number of durable sessions is miscounted");
  broken.unless(by_user == durable_by_user_, "the durable sessions of a user are miscounted");
  std::size_t will_bytes = 0;
  for (const auto& will : wills_) will_bytes += will.second.will.message->size();
  broken.unless(will_bytes == will_bytes_, "the bytes of wills are miscounted");
  broken.unless(sessions == by_client_.size(), "a client id without a session");
  broken.unless(filters == subscriptions_.size(), "subscriptions without a session");
  broken.unless(filter_bytes == filter_bytes_, "the bytes of filters are miscounted");
  broken.unless(body_bytes == body_bytes_, "the bytes of bodies are miscounted");
  broken.add(site_messages_.check());
  return broken.take();
}

}  // namespace tandemq
