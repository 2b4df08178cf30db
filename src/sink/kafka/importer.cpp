#include "sink/kafka/importer.hpp"

#include "base/excerpt.hpp"
#include "base/fmt.hpp"
#include "base/text.hpp"
#include "mqtt/encode.hpp"

#include <algorithm>
#include <set>
#include <utility>

namespace tandemq::kafka {
namespace {

constexpr std::size_t kPendingRecordsMax = 2 * kImportWindow;
constexpr std::size_t kPendingBytesMax = 4U << 20U;
constexpr Milliseconds kLocatePause = 1s;
constexpr Milliseconds kNoRoomPause = 250ms;
constexpr Milliseconds kDeniedPause = 2s;

std::size_t size_of(const Record& record) {
  std::size_t size = record.value.size() + (record.key ? record.key->size() : 0);
  for (const Header& one : record.headers) size += sizeof one + one.name.size() + one.value.size();
  return size;
}

// Returns whether the position has moved backwards, or by more than a window.
bool is_jump(const ImportPosition& position) {
  return position.to < position.from || position.to - position.from > kImportWindow;
}

}  // namespace

std::string format_position(const ImportPosition& position) {
  return fmt::format("{} {} {} {} {}", position.from, position.to, position.last_offset,
                     position.last_time_ms, position.first_partitions);
}

std::optional<ImportPosition> parse_position(std::string_view text) {
  constexpr std::int64_t kNumberMax = INT64_MAX / 2;  // Sums cannot overflow.
  ImportPosition position;
  for (std::int64_t* field : {&position.from, &position.to, &position.last_offset,
                              &position.last_time_ms, &position.first_partitions}) {
    const auto number = parse_number<std::int64_t>(take_until(text, ' '));
    if (!number || *number < -1) return std::nullopt;
    *field = *number;
  }
  const auto [least, most] = std::minmax(position.from, position.to);
  if (!text.empty() || least < 0 || most > kNumberMax) return std::nullopt;
  return position;
}

Importer::Importer(const InRoute& route, std::int32_t partition, const SinkWelcome& welcome,
                   std::optional<ImportPosition> position, Start start)
    : route_(route),
      name_(fmt::format("{}, partition {}", route.topic, partition)),
      start_(start),
      span_(std::min<std::int64_t>(kImportWindow, welcome.receive_maximum)),
      packet_size_max_(welcome.packet_size_max),
      position_(position),
      batch_max_(kImportWindow) {
  if (position) {
    dup_until_ = position->to + kImportWindow;
    on_stored();
  } else if (welcome.session_present) {
    release(0, kImportPacketIds);  // The operator has deleted the position.
  }
}

void Importer::on_located(const Bounds& bounds) {
  if (!position_) {
    const std::int64_t offset = start_.from_earliest ? bounds.low : bounds.high;
    position_ = {offset, offset, -1, start_.from_earliest ? 0 : start_.now_ms,
                 start_.first_partitions};
    store(offset);
  } else if (is_replaced_ && bounds.at_time) {
    // Reading from the start would publish all records again if the partition was only truncated.
    skip(
        fmt::format("{} no longer has the records up to offset {}, so it was created again or "
                    "truncated; reading continues at offset {}, with the first newer record",
                    name_, position_->to, *bounds.at_time));
    is_replaced_ = false;
    position_->last_offset = -1;
    dup_until_ = accepted_at_ = 0;
    store(*bounds.at_time);
  } else if (position_->to > bounds.high) {
    is_replaced_ = true;
    source_ = Source::unlocated;
    return;
  } else if (const std::int64_t lost = bounds.low - position_->to; lost > 0) {
    skip(fmt::format("Kafka has deleted the offsets {} to {} of {} before they were read",
                     position_->to, bounds.low - 1, name_),
         lost);
    store(bounds.low);
  }
  source_ = Source::reading;
  actions_.read_from =
      position_->last_offset >= bounds.low ? position_->last_offset : position_->to;
}

bool Importer::wants_records() const {
  return source_ == Source::reading && pending_.size() < kPendingRecordsMax &&
         pending_bytes_ < kPendingBytesMax;
}

void Importer::on_record(Record&& record) {
  kafka_problem_.clear();
  // Keeps the time within the range of a position.
  record.time_ms = std::clamp<std::int64_t>(record.time_ms, -1, INT64_MAX - 1);
  if (record.offset == position_->last_offset && record.time_ms != position_->last_time_ms) {
    is_replaced_ = true;
    source_ = Source::unlocated;
  }
  if (record.offset < (pending_.empty() ? position_->to : pending_.back().record.offset + 1))
    return;
  pending_bytes_ += size_of(record);
  pending_.push_back({std::move(record)});
}

void Importer::on_end(std::int64_t offset) {
  kafka_problem_.clear();
  end_ = offset;
}

void Importer::on_error(std::string text, Instant now) {
  source_ = Source::unlocated;
  locate_at_ = now + (text.empty() ? kNoRoomPause : kLocatePause);
  kafka_problem_ = std::move(text);
}

void Importer::on_ack(const mqtt::Ack& ack, Instant now) {
  if (ack.type == mqtt::PacketType::puback && phase_ == Phase::storing) return on_stored();
  if (ack.type != mqtt::PacketType::pubrec || phase_ != Phase::publishing) return;
  const std::int64_t to = position_->to;
  const std::int64_t offset =
      to + (ack.packet_id - packet_id_of(to) + kImportPacketIds) % kImportPacketIds;
  const auto end = pending_.begin() + static_cast<std::ptrdiff_t>(batch_size_);
  const auto found = std::partition_point(
      pending_.begin(), end, [&](const Pending& one) { return one.record.offset < offset; });
  if (found == end || found->record.offset != offset || found->outcome != Outcome::sent) return;
  found->outcome = !is_error(ack.reason)                            ? Outcome::accepted
                   : ack.reason == mqtt::ReasonCode::quota_exceeded ? Outcome::no_room
                   : ack.reason == mqtt::ReasonCode::not_authorized ? Outcome::denied
                                                                    : Outcome::invalid;
  if (is_error(ack.reason)) {
    const std::string* const cause = ack.properties.text(mqtt::PropertyId::reason_string);
    found->reason = fmt::format("the broker refuses it for '{}': {}",
                                excerpt(to_publish(found->record, route_.mqtt_topic)->topic, 120),
                                cause != nullptr ? std::string_view(*cause) : name(ack.reason));
  }
  if (--unanswered_ == 0) finish_batch(now);
}

void Importer::store(std::int64_t to) {
  position_->from = std::exchange(position_->to, to);
  actions_.packets.emplace_back(position_packet(format_position(*position_)));
  phase_ = Phase::storing;
}

// After a jump, the released ids may be those of the next offsets too. A second position therefore
// records that they need no release any more.
void Importer::on_stored() {
  stored_ = position_;
  phase_ = Phase::idle;
  if (!is_jump(*position_)) return release(position_->from, position_->to - position_->from);
  release(position_->from, kImportWindow);
  store(position_->to);
}

// Includes the offsets without a record: one that an earlier connection sent may be deleted by now.
void Importer::release(std::int64_t from, std::int64_t count) {
  for (std::int64_t offset = from; offset < from + count; ++offset)
    actions_.packets.emplace_back(
        mqtt::Ack{mqtt::PacketType::pubrel, packet_id_of(offset), {}, {}});
}

// While a right is missing, only the first record of each topic is sent. The others could overtake
// that record at the moment when the right is granted.
void Importer::begin_batch(Instant now) {
  std::set<std::string> topics;
  phase_ = Phase::publishing;
  for (batch_size_ = 0; batch_size_ < std::min(pending_.size(), batch_max_); ++batch_size_) {
    Pending& one = pending_[batch_size_];
    if (one.record.offset >= position_->to + span_) break;
    auto packet = to_publish(one.record, route_.mqtt_topic);
    if (packet) {
      packet->qos = mqtt::QoS::exactly_once;
      packet->packet_id = packet_id_of(one.record.offset);
      packet->dup = one.record.offset < dup_until_;
    }
    one.outcome = Outcome::invalid;
    if (!packet) {
      one.reason = std::move(packet.error().text);
    } else if (is_denied_ && !topics.insert(packet->topic).second) {
      one.outcome = Outcome::held;
    } else if (mqtt::encoded_size(actions_.packets.emplace_back(std::move(*packet)),
                                  mqtt::Version::v5) > packet_size_max_) {
      actions_.packets.pop_back();
      one.reason = "it is larger than the broker's limits.max_packet_size";
    } else {
      one.outcome = Outcome::sent;
      dup_until_ = std::max(dup_until_, one.record.offset + 1);
      ++unanswered_;
    }
  }
  if (unanswered_ == 0) finish_batch(now);
}

// Moves the position up to the first record that must be sent again. A denied record is skipped
// only if the broker had accepted a later one before: then its key is at fault, and not a rule that
// denies all records.
void Importer::finish_batch(Instant now) {
  const std::int64_t accepted_before = accepted_at_;
  for (std::size_t i = 0; i < batch_size_; ++i)
    if (pending_[i].outcome == Outcome::accepted)
      accepted_at_ = std::max(accepted_at_, pending_[i].record.offset);
  std::int64_t to = position_->to;
  std::size_t done = 0;
  for (; done < batch_size_; ++done) {
    const auto& [record, outcome, reason] = pending_.front();
    if (outcome == Outcome::accepted) {
      ++published_count_;
    } else if (outcome == Outcome::invalid ||
               (outcome == Outcome::denied && record.offset < accepted_before)) {
      skip(fmt::format("the record at offset {} of {}, because {}", record.offset, name_, reason));
    } else {
      break;
    }
    to = record.offset + 1;
    position_->last_offset = record.offset;
    position_->last_time_ms = record.time_ms;
    pending_bytes_ -= size_of(record);
    pending_.pop_front();
  }
  const Outcome first = done < batch_size_ ? pending_.front().outcome : Outcome::accepted;
  is_denied_ = first == Outcome::denied;
  batch_max_ =
      std::min<std::size_t>(1 + 2 * (first == Outcome::no_room ? done : batch_max_), kImportWindow);
  broker_problem_.clear();
  if (is_denied_ ? pending_.front().record.offset >= accepted_at_
                 : first == Outcome::no_room && done == 0) {
    publish_at_ = now + (is_denied_ ? kDeniedPause : kNoRoomPause);
    broker_problem_ = fmt::format("the record at offset {} of {} waits, because {}",
                                  pending_.front().record.offset, name_, pending_.front().reason);
  }
  store(to);  // Even without progress: after a full queue, the broker accepts nothing until then.
}

void Importer::skip(const std::string& text, std::int64_t count) {
  actions_.incidents.push_back(
      {mqtt::SinkReport::skipped, text, static_cast<std::uint64_t>(count)});
}

void Importer::start_next(Instant now) {
  if (!pending_.empty()) {
    const std::int64_t next = pending_.front().record.offset;
    if (next >= position_->to + span_) return store(next);
    if (now >= publish_at_) return begin_batch(now);
    actions_.wake_at = publish_at_;
  } else if (source_ == Source::reading) {
    // Commit markers and aborted records take offsets. If the position stayed before them, their
    // deletion would look like a loss.
    if (end_ > position_->to) store(end_);
  } else if (source_ == Source::unlocated && now < locate_at_) {
    actions_.wake_at = locate_at_;
  } else if (source_ == Source::unlocated) {
    source_ = Source::locating;
    end_ = 0;
    actions_.locate = true;
    if (is_replaced_) actions_.locate_time_ms = position_->last_time_ms + 1;
  }
}

Importer::Actions Importer::poll(Instant now) {
  if (phase_ == Phase::idle) start_next(now);
  return std::exchange(actions_, {});
}

}  // namespace tandemq::kafka
