// History keeps the recent events of all clients for `tandemqctl explain`. Fixed-size protocol
// events go into one ring buffer and their texts (topic, filter, address) into another, so an event
// costs a few stores and no allocation. It is always on and has a fixed size.
//
// An event names its session by id, and ids are reused. `ended` names the client and `opened` marks
// the start, so a walk back in time always knows the client. A packet and its usual reply in the
// same step are one event: a publish_in was acknowledged with success unless `publish_refused`
// follows, a pubrec_in implies PUBREL, and a pubrel_in implies PUBCOMP. Owned by BrokerContext;
// core thread.
#pragma once

#include "base/ids.hpp"
#include "base/time.hpp"
#include "mqtt/packet.hpp"
#include "storage/journal/record.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace tandemq {

// The comments say what the text and the detail of each kind of event hold.
enum class HistoryKind : std::uint8_t {
  opened,        // A new session was opened. Text: address.
  resumed,       // The client has reconnected. Text: address.
  refused,       // A CONNECT was refused; no session. Text: client id. Detail: ReasonCode.
  suspended,     // The connection has ended. Text: cause. Detail: 0x8B if the broker stopped.
  ended,         // The session has ended. Text: client id.
  subscribed,    // Text: filter. Detail: ReasonCode of SUBACK.
  unsubscribed,  // Text: filter. Detail: ReasonCode of UNSUBACK.
  publish_in,    // Text: topic. Detail: 1 with DUP. The kinds from here on are about a message.
  // The PUBACK or PUBREC for a message that was refused or had no subscribers. Detail: ReasonCode,
  // which is always success in MQTT 3.
  publish_refused,
  pubrel_in,
  publish_out,   // Text: topic. Detail: 1 with DUP.
  pubrel_out,    // A PUBREL was resent after a reconnect.
  puback_in,     // Detail: ReasonCode.
  pubrec_in,     // Detail: ReasonCode.
  pubcomp_in,    // Detail: ReasonCode.
  acknowledged,  // One of the three above, read from the log, which does not say which.
  queued,        // Text: topic. Detail: Wait.
  not_queued,    // QoS 0 was not kept for an offline client. Text: topic.
  discarded,     // A message left the queue, as read from the log, which has no reason.
  dropped,       // Text: topic. Detail: DropReason.
  repeated,      // A bridge sent a message that had come by another path. Text: topic.
  returned,      // A bridge sent back a message that had left this site. Text: topic.
};

std::string_view name(HistoryKind kind);

// The reason why a message was not sent at once.
enum class Wait : std::uint8_t {
  away,     // The client is not connected.
  behind,   // Older messages are queued.
  window,   // The in-flight window is full.
  unknown,  // The event was read from the log, which has no reason.
};

// The position of a text. Bits 63..8 are its offset from the first text ever, bits 7..0 its size.
enum class HistoryText : std::uint64_t { none = 0 };

struct HistoryEvent {
  Instant at;
  MessageId message{};  // None if the message is not in the log.
  HistoryText text{};
  std::uint32_t lsn = 0;  // The low bits of the LSN of the event's record, or else of the next one.
  SessionId session{};
  std::uint32_t number = 0;  // The packet id or, for `dropped`, the number of further drops.
  HistoryKind kind{};
  std::uint8_t detail = 0;
  mqtt::QoS qos{};
  // Whether it sums messages on a FastRoute; `number` then counts the further ones.
  bool is_sum = false;
};
static_assert(sizeof(HistoryEvent) <= 40);

// A copy of an event with its text, independent of the ring.
struct HistoryRow {
  Instant at;
  Lsn lsn = 0;  // 0 if the event is not in the log.
  HistoryKind kind{};
  MessageId message{};
  std::uint32_t number = 0;
  std::uint8_t detail = 0;
  mqtt::QoS qos{};
  std::string text;
  std::uint32_t more = 0;  // Further events that this row stands for; `dropped` uses `number`.
  Instant last{};          // The time of the last of them, or zero.
  std::string client{};    // The client id, if a query about a topic has found it.
};

// The position of a walk from the newest event to the oldest.
struct HistoryCursor {
  std::string client_id;
  SessionId session{};       // The client's session at this point in time, or none.
  std::uint64_t before = 0;  // The number of the last event examined.
  bool done = false;
  Instant oldest = Instant::never();  // The time of that event, or never() before the first.
};

class History {
 public:
  static constexpr std::size_t kEventsMax = 65'536;  // These take 3.5 MB with their texts.
  static constexpr std::size_t kTextMax = 255;       // Longer texts are truncated.

  // Rounds `events_max` up to a power of two. Memory is touched only as events are added.
  explicit History(std::size_t events_max = kEventsMax);

  // Returns the next event for the caller to fill in. It overwrites the oldest.
  HistoryEvent& append() {
    if (appended_ <= mask_) grow();
    __builtin_prefetch(events_.data() + ((appended_ + 8) & mask_));
    return events_[appended_++ & mask_];
  }
  // Stores up to kTextMax bytes of the text and returns their position.
  HistoryText put_text(std::string_view text);
  // Returns the event appended last.
  [[nodiscard]] HistoryEvent& last() { return events_[(appended_ - 1) & mask_]; }
  // Returns the topic or filter of the newest event, unless that is older than `since` or has none.
  [[nodiscard]] std::string_view last_topic(Instant since) const;
  [[nodiscard]] bool empty() const { return size() == 0; }
  // Returns the time of the oldest event, or never().
  [[nodiscard]] Instant oldest_at() const {
    return empty() ? Instant::never() : events_[(appended_ - size()) & mask_].at;
  }

  // Returns a cursor at the newest event. `session` is the client's current session.
  [[nodiscard]] HistoryCursor walk(std::string client_id, SessionId session) const;
  // An event of any session, for a query about a topic.
  struct TopicRow {
    HistoryRow row;
    SessionId session{};
  };
  // Scans up to `visits` events before number `before`, and returns the publications on
  // this topic, newest first. Moves `before` back, and sets it to 0 at the end.
  [[nodiscard]] std::vector<TopicRow> page_topic(std::uint64_t& before, std::string_view topic,
                                                 std::size_t visits) const;
  // Scans like page_topic(), but returns the messages that clients published to any topic. Leaves
  // out those whose topic was truncated or has been overwritten.
  [[nodiscard]] std::vector<TopicRow> page_published(std::uint64_t& before,
                                                     std::size_t visits) const;

  // Scans up to `visits` events and returns those of the cursor's client, newest first. `next_lsn`
  // is the LSN of the record being built.
  [[nodiscard]] std::vector<HistoryRow> page(HistoryCursor& cursor, std::size_t visits,
                                             Lsn next_lsn) const;

 private:
  // Adds a slot. It is separate so that the compiler inlines append().
  void grow();
  [[nodiscard]] std::uint64_t size() const;
  [[nodiscard]] std::string_view text_at(HistoryText place) const;

  std::uint64_t mask_;
  std::uint64_t appended_ = 0;
  std::vector<HistoryEvent> events_;
  std::uint64_t text_mask_;
  std::uint64_t texts_size_ = 0;   // The total size of all texts ever stored.
  std::unique_ptr<char[]> texts_;  // The ring, with spare room at the end so that no text wraps.
};

}  // namespace tandemq
