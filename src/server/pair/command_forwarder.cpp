#include "server/pair/command_forwarder.hpp"

#include "base/fmt.hpp"
#include "base/text.hpp"

#include <chrono>
#include <string>
#include <utility>

#include <asio/post.hpp>

namespace tandemq {
namespace {

// The longest wait for a frame of a command. 'verify' takes up to 25 s; tandemqctl waits for 30 s.
constexpr Seconds kForwardTimeout = 28s;
constexpr Milliseconds kForwardPoll = 100ms;
constexpr const char* kLinkLost = "The link to the primary was lost before the command ended.";

tl::unexpected<Error> unknown_outcome(const std::string& cause) {
  return failure(cause +
                 " If the command changes something, its outcome is unknown: check before "
                 "you repeat it.");
}

Result<Json> parse_page(const Result<PartedText>& parts) {
  if (!parts) return tl::unexpected(parts.error());
  if (parts->empty())
    return failure("The response is too large to forward: run it on the primary.");
  Result<Json> page = parse_json(join(*parts, ""));
  if (!page || !page->is_object()) return unknown_outcome("The primary's response is malformed.");
  if (page->contains("error")) return tl::unexpected(decode_error(*page));
  return page;
}

}  // namespace

// ---------------------------------------------------------------- the threads that wait

Result<Json> CommandForwarder::fetch(std::uint64_t number, PartedText request) {
  const auto waiter = std::make_shared<Waiter>();
  auto page = waiter->page.get_future();
  asio::post(core_, [this, number, request = std::move(request), waiter]() mutable {
    send(number, std::move(request), waiter);
  });
  auto deadline = std::chrono::steady_clock::now() + kForwardTimeout;
  for (std::uint64_t seen = 0; page.wait_for(kForwardPoll) != std::future_status::ready;) {
    if (core_.stopped())
      return unknown_outcome("This node is stopping, or restarting with a new role.");
    if (const std::uint64_t frames = waiter->frames; std::exchange(seen, frames) != frames)
      deadline = std::chrono::steady_clock::now() + kForwardTimeout;
    if (std::chrono::steady_clock::now() >= deadline)
      return unknown_outcome(
          fmt::format("The primary has not responded for {} s.", kForwardTimeout.count()));
  }
  return parse_page(page.get());
}

void CommandForwarder::cancel(std::uint64_t number) {
  asio::post(core_, [this, number] {
    if (calls_.erase(number) == 0) return;
    parts_.cancel(number);
    flush();
  });
}

// ---------------------------------------------------------------- the core thread

Result<void> CommandForwarder::check_link() const {
  if (leads_) return failure("This node has just become the primary. Run the command again.");
  if (is_follower_)
    return failure("A follower at another site forwards no commands. Run it on the pair.");
  const auto link = link_.lock();
  if (!link || !link->is_open())
    return failure(
        "The command was not run: it needs the primary, and this node is not connected to one. "
        "'tandemqctl status' shows why.");
  return {};
}

void CommandForwarder::send(std::uint64_t number, PartedText request,
                            std::shared_ptr<Waiter> waiter) {
  if (request.empty()) {
    if (!calls_.contains(number)) return waiter->page.set_value(unknown_outcome(kLinkLost));
    parts_.request_next(number);
  } else {
    if (const auto linked = check_link(); !linked)
      return waiter->page.set_value(tl::unexpected(linked.error()));
    parts_.put(number, std::move(request));
  }
  calls_[number] = std::move(waiter);
  flush();
}

bool CommandForwarder::on_frame(Frame& frame, const std::shared_ptr<PeerLink>& link) {
  if (std::holds_alternative<Welcome>(frame) && link != link_.lock()) {
    disconnect();
    if (!is_follower_) link_ = link;
  }
  auto* const part = std::get_if<CommandPart>(&frame);
  if (part == nullptr) return false;
  if (link != link_.lock()) return true;
  const auto call = calls_.find(part->number);
  const bool is_awaited = call != calls_.end() && call->second;
  if (is_awaited) ++call->second->frames;
  const bool is_stray = !is_awaited && part->kind == CommandPart::Kind::more;
  // The rest of a cancelled response never arrives, so its parts must not be kept.
  if (is_stray) *part = {part->number, CommandPart::Kind::last, {}};
  if (auto page = parts_.receive(std::move(*part)); page && is_awaited)
    std::exchange(call->second, nullptr)->page.set_value(std::move(*page));
  flush();
  return true;
}

void CommandForwarder::flush() {
  const auto link = link_.lock();
  if (!link || !link->is_open()) return disconnect();
  for (CommandPart& part : parts_.take_frames()) link->send(std::move(part));
}

void CommandForwarder::disconnect() {
  for (const auto& [number, waiter] : std::exchange(calls_, {})) {
    if (!waiter) continue;
    waiter->page.set_value(
        parts_.has_unsent(number)
            ? failure("The command was not run: the link to the primary was lost.")
            : unknown_outcome(kLinkLost));
  }
  parts_ = {};
  link_.reset();
}

void CommandForwarder::on_promoted() {
  leads_ = true;
  disconnect();
}

}  // namespace tandemq
