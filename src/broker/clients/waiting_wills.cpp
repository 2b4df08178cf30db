#include "broker/clients/waiting_wills.hpp"

#include "base/excerpt.hpp"
#include "base/fmt.hpp"

#include <algorithm>

namespace tandemq {
namespace {

std::string_view text_of(WillOutcome::Fate fate) {
  using Fate = WillOutcome::Fate;
  switch (fate) {
    case Fate::published:
      return "was published";
    case Fate::published_after_takeover:
      return "was published, because the client had not logged in again after a takeover or a "
             "restart";
    case Fate::client_returned:
      return "was dropped, because the client had returned";
    case Fate::same_will:
      return "was dropped, because its user had connected again with the same will";
    case Fate::newer_retained:
      return "was dropped, because the topic had received a newer retained message";
    case Fate::node_returned:
      return "was dropped, because the Sparkplug node had returned";
    case Fate::refused:
      break;
  }
  return "was dropped, because the client may not publish to the topic";
}

}  // namespace

std::vector<std::string> explain_wills(const WillOutcomes& outcomes, std::string_view client_id,
                                       std::string_view topic, Instant since, Instant until,
                                       std::string (*show_time)(std::int64_t)) {
  constexpr std::size_t kNotesMax = 3;
  const std::string kept_id = excerpt(client_id, WillOutcome::kTextMax);
  const std::string kept_topic = excerpt(topic, WillOutcome::kTextMax);
  std::vector<std::string> notes;
  for (auto one = outcomes.rbegin(); one != outcomes.rend(); ++one) {
    if (one->at < since || notes.size() == kNotesMax) break;
    if (one->at > until) continue;
    if ((client_id.empty() || one->client_id == kept_id) &&
        (topic.empty() || one->topic == kept_topic))
      notes.push_back(fmt::format("At {} the will of '{}' on '{}' {}.", show_time(one->at.ms),
                                  one->client_id, one->topic, text_of(one->fate)));
  }
  std::reverse(notes.begin(), notes.end());
  return notes;
}

}  // namespace tandemq
