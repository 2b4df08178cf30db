// History: recent events of all clients, for `tandemqctl explain`: protocol events of fixed size in
// a ring, and their texts (topic, filter, address) in a ring of bytes, so that an event costs a few
// stores and no allocation. It is always on, and never grows.
//
// An event names a session by its id, which is used again after the session has ended: `ended`
// names the client and `opened` marks the beginning, so a walk back in time always knows the
// client. What is answered in the same step, as usual, is one event: a publish_in was acknowledged
// with success unless an `publish_refused` follows, a pubrec_in was answered by PUBREL, a pubrel_in
// by PUBCOMP. Owned by the broker's BrokerContext; core thread.
#pragma once

#include "base/ids.hpp"
#include "base/time.hpp"
#include "journal/record.hpp"
#include "mqtt/packet.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace tandemq {

// The text of the event, and what its detail is.
enum class HistoryKind : std::uint8_t {
  opened,           // A new session. Address.
  resumed,          // The client is back. Address.
  refused,          // CONNECT was refused; no session. Client id; ReasonCode.
  suspended,        // The connection ended, the session waits. Why.
  ended,            // The session has ended. Client id.
  subscribed,       // Filter; ReasonCode of SUBACK.
  unsubscribed,     // Filter; ReasonCode of UNSUBACK.
  publish_in,       // Topic; 1 with DUP.
  publish_refused,  // PUBACK or PUBREC to a publisher whose message was refused; ReasonCode, with
                    // MQTT 3 always success.
  pubrel_in,
  publish_out,   // Topic; 1 with DUP.
  pubrel_out,    // Sent again after a reconnect.
  puback_in,     // ReasonCode.
  pubrec_in,     // ReasonCode.
  pubcomp_in,    // ReasonCode.
  acknowledged,  // By one of these; the log does not have which. Only in the log.
  queued,        // Topic; Wait.
  not_queued,    // QoS 0 for a client that is away. Topic.
  discarded,     // It left the queue; the log does not have the reason. Only in the log.
  dropped,       // Topic; DropReason.
  repeated,      // A bridge sent a message that was received by another path before. Topic.
  returned,      // A bridge sent back a message that this site has sent to another one. Topic.
};

std::string_view name(HistoryKind kind);

// Why a message was not sent at once.
enum class Wait : std::uint8_t {
  away,     // The client is not connected.
  behind,   // Others wait before it.
  window,   // As many are in flight as the client or limits.max_inflight allows.
  unknown,  // It is known from the log alone.
};

// Where a text is: bits 63..8 where it begins, counted from the first text ever, 7..0 its size.
enum class HistoryText : std::uint64_t { none = 0 };

struct HistoryEvent {
  Instant at;
  MessageId message{};  // None if it is not in the log.
  HistoryText text{};
  std::uint32_t lsn = 0;  // Of the record it belongs to or, if there is none, of the next one.
  SessionId session{};
  std::uint32_t number = 0;  // Packet id; of `dropped` how many like it followed.
  HistoryKind kind{};
  std::uint8_t detail = 0;
  mqtt::QoS qos{};
  bool is_sum = false;  // Of messages on a FastRoute: `number` is how many like it followed.
};
static_assert(sizeof(HistoryEvent) <= 40);

// An event as a value: with its text, and independent of the ring.
struct HistoryRow {
  Instant at;
  Lsn lsn = 0;  // 0: it is not in the log.
  HistoryKind kind{};
  MessageId message{};
  std::uint32_t number = 0;
  std::uint8_t detail = 0;
  mqtt::QoS qos{};
  std::string text;
  std::uint32_t more = 0;  // Further messages of QoS 0 that this row stands for.
};

// The place of a walk from the newest event to the oldest.
struct HistoryCursor {
  std::string client_id;
  SessionId session{};       // The client's at this point in time; none: it had no session.
  std::uint64_t before = 0;  // Number of the event that was looked at last.
  bool done = false;
  Instant oldest = Instant::never();  // When it happened; never: none was looked at.
};

class History {
 public:
  static constexpr std::size_t kEventsMax = 65'536;  // With their texts 3.5 MB.
  static constexpr std::size_t kTextMax = 255;       // Of one text; what is longer is cut.

  // `events_max` is rounded up to a power of two. Memory grows with the first events.
  explicit History(std::size_t events_max = kEventsMax);

  // The next event, to be filled in; it takes the place of the oldest.
  HistoryEvent& append() {
    if (appended_ <= mask_) grow();
    return events_[appended_++ & mask_];
  }
  HistoryText put_text(std::string_view text);
  // The event appended last.
  [[nodiscard]] HistoryEvent& last() { return events_[(appended_ - 1) & mask_]; }
  [[nodiscard]] bool empty() const { return size() == 0; }

  // Begins a walk; `session` is the one that the client has now.
  [[nodiscard]] HistoryCursor walk(std::string client_id, SessionId session) const;
  // An event of any session, for a question about a topic.
  struct TopicRow {
    HistoryRow row;
    SessionId session{};
  };
  // Those about this topic among the next `visits` events before number `before`, newest first.
  // Moves `before`; 0 at the end.
  [[nodiscard]] std::vector<TopicRow> page_topic(std::uint64_t& before, std::string_view topic,
                                                 std::size_t visits) const;

  // The client's among the next `visits` events, newest first. `next_lsn` is that of the record in
  // the making.
  [[nodiscard]] std::vector<HistoryRow> page(HistoryCursor& cursor, std::size_t visits,
                                             Lsn next_lsn) const;

 private:
  void grow();  // Apart from append(), so that the compiler inlines that.
  [[nodiscard]] std::uint64_t size() const;
  [[nodiscard]] std::string_view text_at(HistoryText place) const;

  std::uint64_t mask_;
  std::uint64_t appended_ = 0;
  std::vector<HistoryEvent> events_;
  std::uint64_t text_mask_;
  std::uint64_t texts_size_ = 0;   // Of all texts ever.
  std::unique_ptr<char[]> texts_;  // With room behind it, so that a text is never in two parts.
};

}  // namespace tandemq
