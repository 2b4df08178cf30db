#include "storage/state/outgoing.hpp"

#include "base/ensure.hpp"
#include "base/prefetch.hpp"

#include <algorithm>
#include <utility>

namespace tandemq {
namespace {

// While a queue is being sent, this many of its deliveries are unpacked, as they are read often.
constexpr std::size_t kUnpackedAhead = 80;

// Returns the distance on the circle of packet ids, 1 to 65,535. Equal ids are a full circle apart.
std::uint32_t steps_between(std::uint16_t from, std::uint16_t to) {
  return from < to ? to - from : std::uint32_t{to} + UINT16_MAX - from;
}

}  // namespace

std::size_t Outgoing::inflight_index(std::uint16_t packet_id) const {
  // A standby checks that each new id is free. That must not cost a scan of the window.
  if (inflight_ == 0 || is_known_free(packet_id)) return inflight_;
  const std::uint16_t oldest = deliveries_[0].packet_id;
  if (packet_id == oldest) return 0;
  // Ids are assigned consecutively, so the delivery's index is at most its id's distance from the
  // oldest id.
  const std::size_t likely = std::min(steps_between(oldest, packet_id), inflight_ - 1);
  if (deliveries_[likely].packet_id == packet_id) return likely;
  for (std::size_t i = likely; i-- > 0;)
    if (deliveries_[i].packet_id == packet_id) return i;
  for (std::size_t i = likely + 1; i < inflight_; ++i)
    if (deliveries_[i].packet_id == packet_id) return i;
  return inflight_;
}

std::size_t Outgoing::first_from(std::uint64_t sequence) const {
  if (packed_count() > 0 &&
      (deliveries_.empty() || deliveries_[deliveries_.size() - 1].sequence < sequence))
    return deliveries_.size() + backlog_->packed.first_from(sequence);
  std::size_t begin = 0;
  std::size_t end = deliveries_.size();
  while (begin < end) {
    const std::size_t middle = begin + (end - begin) / 2;
    if (deliveries_[middle].sequence < sequence) {
      begin = middle + 1;
    } else {
      end = middle;
    }
  }
  return begin;
}

std::optional<std::size_t> Outgoing::find(std::uint64_t sequence) const {
  const std::size_t i = first_from(sequence);
  if (i == size() || (*this)[i].sequence != sequence) return std::nullopt;
  return i;
}

std::vector<MessageId> Outgoing::retained_messages() const {
  std::vector<MessageId> ids;
  for (std::size_t i = 0; i < deliveries_.size(); ++i)
    if (deliveries_[i].retain) ids.push_back(deliveries_[i].view().message_id());
  if (backlog_) backlog_->packed.list_retained(ids);
  return ids;
}

void Outgoing::note_queued(std::size_t size, Instant expires_at) {
  queued_bytes_ += size;
  if (expires_at.is_never()) return;
  if (!backlog_) backlog_ = std::make_unique<Backlog>();
  backlog_->expiry.earliest = std::min(backlog_->expiry.earliest, expires_at);
}

std::vector<std::uint64_t> Outgoing::find_expired(Instant now, std::size_t count) {
  std::vector<std::uint64_t> expired;
  if (!may_hold_expired(now)) return expired;
  ExpiryWalk& walk = backlog_->expiry;
  std::size_t i = std::max<std::size_t>(first_from(walk.next), inflight_);
  for (const std::size_t end = std::min(i + count, size()); i < end; ++i) {
    const Delivery delivery = (*this)[i];
    if (delivery.expired_at(now)) {
      expired.push_back(delivery.sequence);
    } else {
      walk.passed = std::min(walk.passed, delivery.expires_at());
    }
  }
  if (i == size()) {
    walk = ExpiryWalk{walk.passed, Instant::never(), 0};
  } else {
    walk.next = (*this)[i].sequence;
  }
  return expired;
}

std::uint16_t Outgoing::free_packet_id() const {
  if (inflight_ >= UINT16_MAX) return 0;
  const auto next = [](std::uint16_t id) {
    return id == UINT16_MAX ? std::uint16_t{1} : static_cast<std::uint16_t>(id + 1);
  };
  std::uint16_t id = next(last_packet_id_);
  if (id != next_used_id_) return id;
  while (find_inflight(id)) id = next(id);
  return id;
}

bool Outgoing::is_known_free(std::uint16_t id) const {
  return steps_between(last_packet_id_, id) < steps_between(last_packet_id_, next_used_id_);
}

void Outgoing::note_packet_id(std::uint16_t id) {
  const bool was_free = is_known_free(id);
  last_packet_id_ = id;
  if (was_free) return;
  // This scan runs once for each cycle of the ids, and at each id that an old delivery still uses.
  next_used_id_ = id;
  for (std::size_t i = 0; i < inflight_; ++i)
    if (steps_between(id, deliveries_[i].packet_id) < steps_between(id, next_used_id_))
      next_used_id_ = deliveries_[i].packet_id;
}

std::size_t Outgoing::add(DeliveryEntry&& delivery) {
  ENSURE(delivery.packet_id == 0 || queued_count() == 0,
         "a delivery must not overtake those that wait");
  ENSURE(delivery.packet_id == 0 || delivery.qos != mqtt::QoS::at_most_once,
         "QoS 0 has no packet id [MQTT-2.2.1-2]");
  delivery.phase = delivery.packet_id == 0 ? DeliveryPhase::queued : DeliveryPhase::sent;
  return restore(std::move(delivery));
}

std::size_t Outgoing::restore(DeliveryEntry&& delivery) {
  ENSURE(delivery.sequence >= next_sequence(), "sequences rise");
  ENSURE(packed_count() == 0, "a delivery must not overtake those that wait");
  std::size_t queued_size = 0;
  if (delivery.phase == DeliveryPhase::queued) {
    if (queued_count() == 0) backlog_.reset();  // Sequences may begin again.
    const Delivery view = delivery.view();
    queued_size = view.size();
    note_queued(queued_size, view.expires_at());
  } else {
    note_packet_id(delivery.packet_id);
    ++inflight_;
  }
  deliveries_.push_back(std::move(delivery));
  return queued_size;
}

std::size_t Outgoing::add_packed(DeliveryEntry&& delivery, MessageId message,
                                 MessageTable& messages) {
  ENSURE(delivery.sequence >= next_sequence(), "sequences rise");
  if (!backlog_ || queued_count() == 0) backlog_ = std::make_unique<Backlog>();
  const std::size_t ids_size = size_of_identifiers(delivery.subscription_ids.get());
  const MessageSummary summary = backlog_->packed.push_back(std::move(delivery), message, messages);
  note_queued(summary.size + ids_size, summary.expires_at);
  return summary.size + ids_size;
}

std::size_t Outgoing::restore_run(std::span<const RunDelivery> rest) {
  if (packed_count() == 0 || rest.empty()) return 0;
  const DeliveryTotals run = backlog_->packed.append_run(rest);
  note_queued(run.bytes, run.expires_at);
  return run.count;
}

DeliveryEntry Outgoing::send(std::uint16_t packet_id) {
  ENSURE(queued_count() > 0, "only what waits can be sent");
  while (packed_count() > 0 && deliveries_.size() < inflight_ + kUnpackedAhead)
    deliveries_.push_back(backlog_->packed.take(0));
  DeliveryEntry& delivery = deliveries_[inflight_];
  ENSURE((packet_id == 0) == (delivery.qos == mqtt::QoS::at_most_once),
         "QoS 1 and 2 have a packet id, QoS 0 has none");
  if (packet_id == 0) return remove(inflight_);
  queued_bytes_ -= delivery.view().size();
  delivery.packet_id = packet_id;
  delivery.phase = DeliveryPhase::sent;
  note_packet_id(packet_id);
  ++inflight_;
  return {};
}

DeliveryEntry Outgoing::release(std::size_t i) {
  ENSURE(i < inflight_ && deliveries_[i].phase == DeliveryPhase::sent, "only what was sent");
  DeliveryEntry& delivery = deliveries_[i];
  delivery.phase = DeliveryPhase::released;
  DeliveryEntry reference;
  reference.volatile_message = std::exchange(delivery.volatile_message, nullptr);
  reference.stored = std::exchange(delivery.stored, nullptr);
  return reference;
}

DeliveryEntry Outgoing::remove(std::size_t i) {
  const bool packed = i >= deliveries_.size();
  DeliveryEntry removed =
      packed ? backlog_->packed.take(i - deliveries_.size()) : std::move(deliveries_[i]);
  if (!packed) deliveries_.erase(i);
  if (i < inflight_) {
    --inflight_;
    // Acknowledgements come in order, and each one frees a message.
    if (inflight_ > 4) prefetch(&deliveries_[4]);
    if (inflight_ > 2) prefetch(deliveries_[2].stored);
    if (inflight_ > 0 && deliveries_[0].stored != nullptr)
      prefetch(deliveries_[0].stored->body.get());
  } else {
    queued_bytes_ -= removed.view().size();
  }
  return removed;
}

Delivery Outgoing::set_has_row(std::size_t i) {
  if (i >= deliveries_.size()) return backlog_->packed.set_has_row(i - deliveries_.size());
  deliveries_[i].has_row = true;
  return deliveries_[i].view();
}

void Outgoing::clear_has_row() {
  if (backlog_) backlog_->packed.clear_has_row();
  for (std::size_t i = 0; i < deliveries_.size(); ++i) deliveries_[i].has_row = false;
}

}  // namespace tandemq
