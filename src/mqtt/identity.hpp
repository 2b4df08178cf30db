// The User Properties by which a client asks the broker for the identity of its messages, and gets
// it, so that it knows one that comes a second time, after a crash or a failover.
//
// Its CONNECT has "tandemq-message", with any value. CONNACK has it, too, with cluster.id; and
// "tandemq-filter" for each filter that the session has, so that the client can remove old ones.
// Then each PUBLISH to it has, after all properties of its publisher,
//
//   tandemq-message: TIME ID CLUSTER
//
// the time of arrival at this broker in ms since 1970, an id that rises in the order of arrival,
// and cluster.id. They are the same each time that the message is sent, from either node, and no
// other message has the same three. The id is 0 if the message is not in the log: it comes once. If
// a trusted bridge has brought the message from another site, its earlier time of publication
// follows. It is the same each time, too:
//
//   tandemq-published: TIME
//
// A sink whose CONNACK has "tandemq-report" may report its problems: a PUBLISH of QoS 0 with
// "tandemq-report: KIND" and the details as payload. An empty payload ends the problem. The broker
// ignores the topic and routes nothing. It forgets a problem that is not repeated for a minute.
// docs/SINKS.md describes this for users.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

namespace tandemq::mqtt {

inline constexpr std::string_view kIdentityProperty = "tandemq-message";
inline constexpr std::string_view kFilterProperty = "tandemq-filter";
inline constexpr std::size_t kIdentitySizeMax = 320;  // In a PUBLISH; cluster.id has up to 255.
inline constexpr std::string_view kPublishedProperty = "tandemq-published";
inline constexpr std::size_t kPublishedSizeMax = 42;  // In a PUBLISH.

inline constexpr std::string_view kReportProperty = "tandemq-report";
enum class SinkReport : std::uint8_t { stalled, unsubscribed, refused_rows };
// The KIND of each SinkReport, which is also the name of its problem.
inline constexpr std::array<std::string_view, 3> kSinkReports = {
    "sink_stalled", "sink_unsubscribed", "sink_refused_rows"};

}  // namespace tandemq::mqtt
