// The topics of Sparkplug B 3.0 (section 4.1 of its specification), and those of its birth
// certificates (section 10.1.4). Pure functions.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace tandemq {

inline constexpr std::string_view kSparkplugPrefix = "spBv1.0/";
inline constexpr std::string_view kOldStatePrefix = "STATE/";  // Sparkplug 2.2.
inline constexpr std::string_view kCertificatePrefix = "$sparkplug/certificates/";

struct SparkplugTopic {
  enum class Type : std::uint8_t {
    none,
    state,
    nbirth,
    ndeath,
    ndata,
    ncmd,
    dbirth,
    ddeath,
    ddata,
    dcmd
  };

  [[nodiscard]] bool is_birth() const { return type == Type::nbirth || type == Type::dbirth; }
  [[nodiscard]] bool is_from_node() const {
    return type != Type::none && type != Type::state && type != Type::ncmd && type != Type::dcmd;
  }
  // Returns the topic of the same edge node with another message type, such as "NDEATH".
  [[nodiscard]] std::string node_topic(std::string_view message_type) const;

  Type type = Type::none;
  std::string_view group{};
  std::string_view node{};  // For `state`: the id of the host.
  std::string_view device{};
};

// Returns whether the topic begins with a Sparkplug prefix. This is a cheap test before parsing.
inline bool may_be_sparkplug(std::string_view topic) {
  return topic.starts_with(kSparkplugPrefix) || topic.starts_with(kOldStatePrefix);
}

// Parses a Sparkplug topic. The result points into `topic`; its type is `none` for other topics.
SparkplugTopic parse_sparkplug(std::string_view topic);

// Returns the NBIRTH or DBIRTH topic that follows "$sparkplug/certificates/" in `topic`, or an
// empty text if `topic` has another form.
std::string_view birth_of_certificate(std::string_view topic);

}  // namespace tandemq
