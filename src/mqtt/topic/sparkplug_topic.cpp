#include "mqtt/topic/sparkplug_topic.hpp"

#include "base/fmt.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace tandemq {

std::string SparkplugTopic::node_topic(std::string_view message_type) const {
  return fmt::format("{}{}/{}/{}", kSparkplugPrefix, group, message_type, node);
}

SparkplugTopic parse_sparkplug(std::string_view topic) {
  using Type = SparkplugTopic::Type;
  constexpr std::array<std::pair<std::string_view, Type>, 8> kTypes = {{{"NDATA", Type::ndata},
                                                                        {"DDATA", Type::ddata},
                                                                        {"NBIRTH", Type::nbirth},
                                                                        {"DBIRTH", Type::dbirth},
                                                                        {"NDEATH", Type::ndeath},
                                                                        {"DDEATH", Type::ddeath},
                                                                        {"NCMD", Type::ncmd},
                                                                        {"DCMD", Type::dcmd}}};
  if (!may_be_sparkplug(topic)) return {};
  if (topic.starts_with(kSparkplugPrefix))
    topic.remove_prefix(kSparkplugPrefix.size());
  else if (topic.find('/', kOldStatePrefix.size()) != std::string_view::npos)
    return {};
  std::array<std::string_view, 4> levels{};
  std::size_t count = 0;
  for (std::size_t begin = 0; begin <= topic.size(); ++count) {
    const std::size_t end = std::min(topic.find('/', begin), topic.size());
    if (count == levels.size() || end == begin) return {};
    levels[count] = topic.substr(begin, end - begin);
    begin = end + 1;
  }
  if (count == 2 && levels[0] == "STATE") return {Type::state, {}, levels[1]};
  const auto found = std::find_if(kTypes.begin(), kTypes.end(),
                                  [&](const auto& one) { return one.first == levels[1]; });
  if (found == kTypes.end() || count != (found->first.front() == 'D' ? 4U : 3U)) return {};
  return {found->second, levels[0], levels[2], levels[3]};
}

std::string_view birth_of_certificate(std::string_view topic) {
  if (!topic.starts_with(kCertificatePrefix)) return {};
  topic.remove_prefix(kCertificatePrefix.size());
  return parse_sparkplug(topic).is_birth() ? topic : std::string_view();
}

}  // namespace tandemq
