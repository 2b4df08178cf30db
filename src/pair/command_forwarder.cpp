#include "pair/command_forwarder.hpp"

#include "admin/commands/command.hpp"
#include "os/thread_name.hpp"

#include <chrono>
#include <utility>
#include <vector>

#include <asio/post.hpp>

namespace tandemq {
namespace {

// Without a frame for the command. 'verify' takes up to 25 s, and tandemqctl waits for 30 s.
constexpr std::chrono::seconds kForwardTimeout{28};
constexpr std::chrono::milliseconds kForwardPoll{100};
constexpr std::size_t kOwnForwardsMax = 4;  // At once; further ones wait.
constexpr const char* kLinkLost = "The link to the primary was lost before the command ended.";

tl::unexpected<Error> unknown_outcome(const std::string& cause) {
  return failure(cause +
                 " If the command changes something, its outcome is unknown: check before "
                 "you repeat it.");
}

PartedText request_of(std::string_view command, const Json& arguments, const AdminCall& caller) {
  Json head{{"command", command}, {"user", caller.user}, {"console", caller.console}};
  if (caller.peer) {
    head["uid"] = caller.peer->uid;
    head["pid"] = caller.peer->pid;
  }
  return split_into_parts(json_text(head) + "\n" + json_text(arguments));
}

Result<Json> parse_page(const Result<PartedText>& parts) {
  if (!parts) return tl::unexpected(parts.error());
  if (parts->empty()) return failure("The answer is too large for the link: ask the primary.");
  Result<Json> page = parse_json(join_parts(*parts));
  if (!page || !page->is_object()) return unknown_outcome("The primary's answer is malformed.");
  if (page->contains("error")) return failure(text_of(*page, "error"));
  return page;
}

}  // namespace

// Ends the command on both nodes when its last reader is gone.
class CommandForwarder::Stream {
 public:
  explicit Stream(CommandForwarder& forwarder)
      : forwarder_(forwarder), number_(++forwarder.last_number_) {}
  ~Stream() { forwarder_.cancel(number_); }
  Stream(const Stream&) = delete;
  Stream& operator=(const Stream&) = delete;

  Result<Json> fetch(PartedText request = {}) {
    return forwarder_.fetch(number_, std::move(request));
  }

 private:
  CommandForwarder& forwarder_;
  const std::uint64_t number_;
};

CommandForwarder::CommandForwarder(asio::io_context& core, bool is_follower)
    : core_(core),
      is_follower_(is_follower),
      workers_(kOwnForwardsMax, [] { name_thread("forwarding"); }) {}

// ---------------------------------------------------------------- the threads that wait

CommandForwarding CommandForwarder::forwarding() {
  return {[this] { return !leads_ && !is_follower_; },
          [this](std::string_view command, const Json& arguments, const AdminCall& caller) {
            return ask_record(command, arguments, caller);
          },
          [this](std::string_view command, const Json& arguments, const AdminCall& caller) {
            return ask_rows(command, arguments, caller);
          }};
}

Result<Json> CommandForwarder::ask_record(std::string_view command, const Json& arguments,
                                          const AdminCall& caller) {
  Result<Json> page = Stream(*this).fetch(request_of(command, arguments, caller));
  if (!page) return page;
  return std::move((*page)["record"]);
}

Result<RowSource> CommandForwarder::ask_rows(std::string_view command, const Json& arguments,
                                             const AdminCall& caller) {
  const auto stream = std::make_shared<Stream>(*this);
  if (const auto begun = stream->fetch(request_of(command, arguments, caller)); !begun)
    return tl::unexpected(begun.error());
  return RowSource([stream](std::vector<Json>& rows) {
    Result<Json> page = stream->fetch();
    if (!page) {
      rows.push_back(Json{{"error", page.error().text}});
      return false;
    }
    for (Json& row : (*page)["rows"]) rows.push_back(std::move(row));
    return (*page)["more"] == true;
  });
}

Result<Json> CommandForwarder::ask_all(const std::string& command, const Json& arguments,
                                       const AdminCall& caller) {
  const Command* const known = find_command(command);
  if (known == nullptr || known->answer == Command::Answer::record)
    return ask_record(command, arguments, caller);
  const Result<RowSource> source = ask_rows(command, arguments, caller);
  if (!source) return tl::unexpected(source.error());
  std::vector<Json> rows;
  for (bool more = true; more;) more = (*source)(rows);
  if (!rows.empty() && rows.back().contains("error")) return failure(text_of(rows.back(), "error"));
  return Json(std::move(rows));
}

Result<Json> CommandForwarder::fetch(std::uint64_t number, PartedText request) {
  using Clock = std::chrono::steady_clock;
  const auto waiter = std::make_shared<Waiter>();
  auto page = waiter->page.get_future();
  asio::post(core_, [this, number, request = std::move(request), waiter]() mutable {
    send(number, std::move(request), waiter);
  });
  Clock::time_point deadline = Clock::now() + kForwardTimeout;
  for (std::uint64_t seen = 0; page.wait_for(kForwardPoll) != std::future_status::ready;) {
    if (core_.stopped())
      return unknown_outcome("This node is stopping, or restarting with a new role.");
    if (const std::uint64_t frames = waiter->frames; std::exchange(seen, frames) != frames)
      deadline = Clock::now() + kForwardTimeout;
    if (Clock::now() >= deadline)
      return unknown_outcome("The primary has not answered for " +
                             std::to_string(kForwardTimeout.count()) + " s.");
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

void CommandForwarder::forward(std::string command, Json arguments, AdminCall caller, Done done) {
  const auto shared = std::make_shared<Json>(std::move(arguments));
  const auto answer = [this, done = std::move(done)](Result<Json> result) {
    asio::post(core_, [done, result = std::move(result)]() mutable { done(std::move(result)); });
  };
  if (!workers_.run([this, command = std::move(command), shared, caller, answer] {
        answer(ask_all(command, *shared, caller));
      }))
    answer(failure("The command was not run: this node cannot start a thread."));
}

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
    parts_.ask_next(number);
  } else {
    if (const auto linked = check_link(); !linked)
      return waiter->page.set_value(tl::unexpected(linked.error()));
    parts_.put(number, std::move(request));
  }
  calls_[number] = std::move(waiter);
  flush();
}

bool CommandForwarder::take(Frame& frame, const std::shared_ptr<PeerLink>& link) {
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
  const bool is_stray = !is_awaited && part->say == CommandPart::Say::more;
  // The rest of an answer that was cancelled never comes, so its parts must not be kept.
  if (is_stray) *part = {part->number, CommandPart::Say::last, {}};
  if (auto page = parts_.take(std::move(*part)); page && is_awaited)
    std::exchange(call->second, nullptr)->page.set_value(std::move(*page));
  flush();
  return true;
}

void CommandForwarder::flush() {
  const auto link = link_.lock();
  if (!link || !link->is_open()) return disconnect();
  for (CommandPart& part : parts_.due()) link->send(std::move(part));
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

void CommandForwarder::retire() {
  leads_ = true;
  disconnect();
}

}  // namespace tandemq
