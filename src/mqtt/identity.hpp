// The User Properties with which a client asks for the identity of each message, so that it can
// detect duplicates after a crash or a failover. docs/guides/postgresql.md describes them for
// users.
//
// The client puts "tandemq-message", with any value, in its CONNECT. The CONNACK returns it with
// cluster.id, and has a "tandemq-filter" for each filter of the session, so that the client can
// remove obsolete ones. Each PUBLISH to the client then has, after the publisher's properties,
//
//   tandemq-message: TIME ID CLUSTER
//
// TIME is the arrival at this broker in ms since 1970, ID ascends in the order of arrival, and
// CLUSTER is cluster.id. The three are unique to the message, and the same whenever either node
// sends it. ID is 0 if the message is not in the log, and so is never repeated. If a trusted bridge
// brought the message from another site, the original time of publication follows:
//
//   tandemq-published: TIME
//
// The rest is only for sinks: clients with a verified $sink/ id.
//
// Reports. A sink whose CONNACK has "tandemq-report" may report its problems, in a PUBLISH of QoS 0
// with "tandemq-report: KIND". The payload has the details: a clause of up to kReportSizeMax bytes,
// without a final period. The broker ignores the topic and routes nothing.
//
//   - A state is repeated every 10 s, and an empty payload ends it. The broker forgets a state that
//     is not repeated for a minute.
//   - An event is sent once, with "tandemq-count: N" for the number of occurrences.
//
// Positions. A PUBLISH of QoS 1 with "tandemq-position", with any value, and a payload of 1 to
// kPositionSizeMax bytes of ASCII stores that payload. The broker ignores the topic, and keeps the
// position as the retained message of the topic that equals the client id. No access rule, limit or
// low disk refuses it. It always makes a log record, and its PUBACK waits for the commit, as a
// PUBCOMP does. So that PUBACK also proves that the sink's earlier acknowledgements are committed,
// and that the broker was still the primary. The CONNACK of the same client id has
//
//   tandemq-position: PAYLOAD
//
// if the client asks for identities and a position is stored.
//
// Order. After the broker has refused a PUBLISH of a sink with 0x97 (Quota exceeded), it refuses
// the later ones of that connection with 0x97 too, until the sink sends a position.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

namespace tandemq::mqtt {

inline constexpr std::string_view kIdentityProperty = "tandemq-message";
inline constexpr std::string_view kFilterProperty = "tandemq-filter";
// Bytes in a PUBLISH; cluster.id takes up to 255.
inline constexpr std::size_t kIdentitySizeMax = 320;
inline constexpr std::string_view kPublishedProperty = "tandemq-published";
inline constexpr std::size_t kPublishedSizeMax = 42;  // Bytes in a PUBLISH.

inline constexpr std::string_view kReportProperty = "tandemq-report";
inline constexpr std::string_view kCountProperty = "tandemq-count";
inline constexpr std::size_t kReportSizeMax = 512;  // Bytes of details that the broker never cuts.
enum class SinkReport : std::uint8_t {
  stalled,          // The sink cannot write to its database or to Kafka.
  unsubscribed,     // The broker refuses a subscription, or grants QoS 0 only.
  refused_rows,     // The table of refused rows is not empty.
  not_reading,      // Records from Kafka wait.
  few_replicas,     // The sink's own topics in Kafka have too few replicas.
  fenced,           // Another producer has used the sink's transactional id.
  clock,            // Messages had times in the future, and got the current time.
  refused_records,  // Kafka has refused records for good; they are kept in another topic.
  skipped,          // The sink has left out messages or records.
  lost_rows,        // The database lacks a row that it had committed.
  lost_records,     // Kafka lacks records that it had committed.
};
// The number of SinkReport values that are states. The later ones are events.
inline constexpr std::size_t kSinkStates = 5;
// The KIND of each SinkReport, which is also the name of its problem.
inline constexpr std::array<std::string_view, 11> kSinkReports = {
    "sink_stalled",      "sink_unsubscribed", "sink_refused_rows", "sink_not_reading",
    "sink_few_replicas", "sink_fenced",       "sink_clock",        "sink_refused_records",
    "sink_skipped",      "sink_lost_rows",    "sink_lost_records"};

inline constexpr std::string_view kPositionProperty = "tandemq-position";
inline constexpr std::size_t kPositionSizeMax = 256;  // Bytes of payload.

}  // namespace tandemq::mqtt
