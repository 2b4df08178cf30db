// The User Properties with which a client asks for the identity of each message, so that it can
// detect duplicates after a crash or a failover. docs/SINKS.md describes them for users.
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
// A sink whose CONNACK has "tandemq-report" may report its problems, in a PUBLISH of QoS 0 with
// "tandemq-report: KIND" and the details as payload. An empty payload ends the problem. The broker
// ignores the topic and routes nothing. It forgets a problem that is not repeated for a minute.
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
enum class SinkReport : std::uint8_t { stalled, unsubscribed, refused_rows };
// The KIND of each SinkReport, which is also the name of its problem.
inline constexpr std::array<std::string_view, 3> kSinkReports = {
    "sink_stalled", "sink_unsubscribed", "sink_refused_rows"};

}  // namespace tandemq::mqtt
