#include "pair/settings_push.hpp"

#include <memory>
#include <utility>

#include <asio/executor_work_guard.hpp>
#include <asio/post.hpp>

namespace tandemq {
namespace {

constexpr std::size_t kPartBytes = 64U << 10U;
// As much as may wait in the link: at 1 Gbit/s an acknowledgement is 2 ms late.
constexpr std::size_t kLinkBytesMax = 256U << 10U;
constexpr std::size_t kPushBytesMax = 32U << 20U;  // Password files of 250,000 users fit.

}  // namespace

template <class Work, class Done>
void SettingsPush::run(Work work, Done done) {
  asio::post(thread_, [this, work = std::move(work), done = std::move(done),
                       busy = asio::make_work_guard(core_)] {
    const auto result = std::make_shared<decltype(work())>(work());
    asio::post(core_, [result, done] { done(std::move(*result)); });
  });
}

void SettingsPush::begin(Answered answered) {
  answered_ = std::move(answered);
  run(callbacks_.collect, [this, number = ++number_](Result<PushedFiles>&& files) {
    if (number != number_ || !answered_) return;  // The link was lost meanwhile.
    if (!files)
      return answer(failure("the settings of this node cannot be copied: " + files.error().text));
    send(std::move(*files));
  });
}

void SettingsPush::send(PushedFiles files) {
  std::size_t bytes = 0;
  for (const auto& [name, content] : files) bytes += content.size();
  if (bytes > kPushBytesMax)
    return answer(failure("the files have " + std::to_string(bytes >> 20U) +
                          " MB together, at most 32 MB can be copied"));
  sent_bytes_ = 0;
  unsent_ = std::move(files);
}

void SettingsPush::reset() {
  received_.clear();
  received_bytes_ = 0;
  answers_.clear();
  answer(failure("the connection was lost before the answer: run 'tandemqctl pair push' again"));
}

void SettingsPush::answer(const Answer& answer) {
  unsent_.clear();
  if (const Answered answered = std::exchange(answered_, nullptr)) answered(answer);
}

std::vector<Frame> SettingsPush::due(std::uint16_t version, std::size_t unsent_bytes) {
  if (version < SettingsPart::kSince) {
    answer(failure("its tandemqd is an older version that does not take settings: upgrade it"));
    return {};
  }
  std::vector<Frame> frames = std::exchange(answers_, {});
  while (!unsent_.empty() && unsent_bytes < kLinkBytesMax) {
    const auto file = unsent_.begin();
    std::string bytes = file->second.substr(sent_bytes_, kPartBytes);
    unsent_bytes += bytes.size();
    sent_bytes_ += bytes.size();
    SettingsPart part{number_, false, {{file->first, std::move(bytes)}}};
    if (sent_bytes_ == file->second.size()) {
      unsent_.erase(file);
      sent_bytes_ = 0;
    }
    part.is_last = unsent_.empty();
    frames.emplace_back(std::move(part));
  }
  return frames;
}

bool SettingsPush::take(const Frame& frame) {
  if (const auto* part = std::get_if<SettingsPart>(&frame)) {
    take(*part);
    return true;
  }
  const auto* theirs = std::get_if<SettingsAnswer>(&frame);
  if (theirs == nullptr) return false;
  if (theirs->push != number_) return true;  // Of a push that was given up.
  if (theirs->taken) {
    answer(theirs->lines);
  } else {
    answer(failure(theirs->lines.empty() ? "no reason" : theirs->lines.front()));
  }
  return true;
}

void SettingsPush::take(const SettingsPart& part) {
  if (std::exchange(received_number_, part.push) != part.push) {
    received_.clear();
    received_bytes_ = 0;
  }
  for (const auto& [name, bytes] : part.files) {
    received_bytes_ += bytes.size();
    if (received_bytes_ <= kPushBytesMax) received_[name] += bytes;
  }
  if (!part.is_last) return;
  const bool fits = std::exchange(received_bytes_, 0) <= kPushBytesMax;
  run(
      [this, fits, files = std::exchange(received_, {})]() -> Result<void> {
        return fits ? callbacks_.keep(files) : failure("more than 32 MB were sent");
      },
      [this, push = part.push](Result<void>&& kept) {
        const Answered answered = [this, push](const Answer& done) {
          const bool taken = done.has_value();
          answers_.emplace_back(SettingsAnswer{
              push, taken, taken ? *done : std::vector<std::string>{done.error().text}});
        };
        if (!kept) return answered(tl::unexpected(std::move(kept.error())));
        callbacks_.reload(answered);
      });
}

}  // namespace tandemq
