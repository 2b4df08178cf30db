// src/storage/timeline is the pair's flight recorder: one stored list of events for operators. It
// is not part of the log, so it never delays a message, and the broker runs without it if it is
// damaged. A Recorder collects entries on the core thread, and the Service stores them in a
// Database and exchanges them with the other node.
//
// Entry: one event, or the sum of similar events. Query: a selection of entries.
// Pure values; any thread.
#pragma once

#include "base/time.hpp"
#include "base/wire.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace tandemq::timeline {

// The numbers are stored and sent to the peer, so new kinds go at the end. Each comment gives the
// meaning of Entry::subject and Entry::code.
enum class Kind : std::uint8_t {
  role,          // A node; its change, such as "started" or "took_over".
  outage,        // The node that ended the outage; the cause.
  problem,       // The subject of a problem that began; the name of its ProblemKind.
  resolved,      // The same, for a problem that ended.
  alert,         // The subject of an alert; its name.
  change,        // The person who changed the configuration or the data; the command.
  connected,     // A client id; "opened" or "resumed".
  disconnected,  // A client id; the reason.
  refused,       // The client id of a refused CONNECT; the reason.
  denied,        // A client id; "publish" or "subscribe".
  dropped,       // A client id; the name of the DropReason.
  missing,       // The id of a client that did not return after an outage; no code.
  sample,        // No subject or code; Entry::data has the values for the charts.
  count,
};

std::string_view name(Kind kind);
std::optional<Kind> kind_of(std::string_view name);
// Returns whether the subject of this kind is a client id.
bool is_about_client(Kind kind);

struct Entry {
  Instant at{};    // Wall time, except in a Recorder.
  Instant last{};  // The time of the last event of a sum; zero for a single event.
  Kind kind{};
  std::string node{};     // The node that recorded the entry. The Service fills it in.
  std::string subject{};  // Empty in the sum of a flood from many subjects.
  std::string topic{};
  std::string code{};  // A stable word for programs.
  std::string text{};  // The details in the operator's words.
  std::uint64_t count = 1;
  std::string data{};  // Further values, in a format that depends on the kind.
  bool operator==(const Entry&) const = default;
};

inline constexpr std::size_t kEntryTextMax = 2'048;   // Bytes.
inline constexpr std::size_t kEntryDataMax = 16'384;  // Bytes.

// Cuts the text to kEntryTextMax and the names to an excerpt(). Clears data above kEntryDataMax.
void shorten(Entry& entry);
// Returns the time of the entry's last event.
Instant end_of(const Entry& entry);

// Encodes an entry for the disk and the peer. The first byte is the kind. Later versions may append
// fields.
std::string encode_entry(const Entry& entry);
// Returns nothing if the bytes are malformed, or if this version does not know the kind.
std::optional<Entry> decode_entry(ByteView bytes);
// A time is encoded as a varint, and limited to the years 1970 to 9999.
void write_time(Writer& writer, Instant time);
Instant read_time(Reader& reader);

// An entry matches if it meets all conditions. A sum matches if its period overlaps the query's.
struct Query {
  Instant since{};  // Wall time; both ends are included.
  Instant until = Instant::never();
  std::vector<Kind> kinds{};  // Empty: all kinds except `sample`.
  std::optional<std::string> subject{};
  std::optional<std::string> topic{};  // An MQTT topic filter.
  std::optional<std::string> code{};
  std::size_t limit = 1'000;  // The newest matches are returned.
  // Whether to return only the newest match of each subject and kind, and none without a subject.
  bool newest_of_each = false;
};

bool is_selected(Kind kind, const Query& query);
bool is_selected(const Entry& entry, const Query& query);

struct Page {
  std::vector<Entry> entries;  // Oldest first.
  bool has_more = false;       // Whether Query::limit left out older matches.
  // Entries of the selected kinds before this time may have been deleted, or were never recorded.
  Instant complete_since{};
};

}  // namespace tandemq::timeline
