#include "server/pair/command_parts.hpp"

#include <algorithm>
#include <utility>

namespace tandemq {

PartedText split_into_parts(std::string_view text) {
  PartedText parts;
  do {
    parts.emplace_back(text.substr(0, CommandPart::kBytesMax));
    text.remove_prefix(parts.back().size());
  } while (!text.empty());
  return parts;
}

void CommandParts::put(std::uint64_t number, PartedText message) {
  outgoing_.push_back({number, std::move(message)});
}

void CommandParts::request_next(std::uint64_t number) {
  signals_.push_back({number, CommandPart::Kind::next, {}});
}

void CommandParts::cancel(std::uint64_t number) {
  forget(number);
  signals_.push_back({number, CommandPart::Kind::cancel, {}});
}

void CommandParts::forget(std::uint64_t number) {
  std::erase_if(outgoing_, [number](const Outgoing& one) { return one.number == number; });
  incoming_.erase(number);
}

bool CommandParts::has_unsent(std::uint64_t number) const {
  return std::ranges::find(outgoing_, number, &Outgoing::number) != outgoing_.end();
}

std::optional<PartedText> CommandParts::receive(CommandPart&& part) {
  using Kind = CommandPart::Kind;
  if (part.kind == Kind::cancel) forget(part.number);
  if (part.kind == Kind::taken && !unconfirmed_.empty()) {
    unconfirmed_bytes_ -= unconfirmed_.front();
    unconfirmed_.pop_front();
  }
  if (part.kind != Kind::more && part.kind != Kind::last) return std::nullopt;
  signals_.push_back({part.number, Kind::taken, {}});
  Incoming& incoming = incoming_[part.number];
  incoming.bytes += part.bytes.size();
  incoming.parts.push_back(std::move(part.bytes));
  if (incoming.bytes > kMessageBytesMax) incoming.parts.clear();
  if (part.kind == Kind::more) return std::nullopt;
  return std::move(incoming_.extract(part.number).mapped().parts);
}

std::vector<CommandPart> CommandParts::take_frames() {
  std::vector<CommandPart> frames = std::exchange(signals_, {});
  while (!outgoing_.empty() && unconfirmed_bytes_ < kWindowBytes) {
    Outgoing message = std::move(outgoing_.front());
    outgoing_.pop_front();
    std::string bytes = std::move(message.parts.front());
    message.parts.pop_front();
    unconfirmed_.push_back(bytes.size());
    unconfirmed_bytes_ += bytes.size();
    const bool is_last = message.parts.empty();
    frames.push_back({message.number, is_last ? CommandPart::Kind::last : CommandPart::Kind::more,
                      std::move(bytes)});
    if (!is_last) outgoing_.push_back(std::move(message));
  }
  return frames;
}

}  // namespace tandemq
