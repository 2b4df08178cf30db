// CommandForwarder: the standby's end of the transport for forwarded commands. It sends a request
// to the primary, and fetches the response page by page, so a slow reader slows only its own
// command. A page is a JSON object; admin/forwarding.hpp gives requests and pages their meaning.
// The core thread only passes parts on, and the caller's thread writes and parses the JSON.
// docs/internals/replication-protocol.md describes the messages. Owned by PairService.
#pragma once

#include "base/json.hpp"
#include "base/result.hpp"
#include "replication/peer_link.hpp"
#include "server/pair/command_parts.hpp"

#include <atomic>
#include <cstdint>
#include <future>
#include <map>
#include <memory>
#include <utility>

#include <asio/io_context.hpp>

namespace tandemq {

class CommandForwarder {
 public:
  // One forwarded command. The destructor ends it on both nodes. Any thread but the core thread.
  class Stream {
   public:
    explicit Stream(CommandForwarder& forwarder)
        : forwarder_(forwarder), number_(++forwarder.last_number_) {}
    ~Stream() { forwarder_.cancel(number_); }
    Stream(const Stream&) = delete;
    Stream& operator=(const Stream&) = delete;

    // Sends the request, or asks for the next page if `request` has no parts, and waits for the
    // page. Fails if the page has an "error", the link is lost, or the primary stays silent.
    Result<Json> fetch(PartedText request = {}) {
      return forwarder_.fetch(number_, std::move(request));
    }

   private:
    CommandForwarder& forwarder_;
    const std::uint64_t number_;
  };

  // Creates the forwarder without a link. With `is_follower`, for a follower at another site, it
  // forwards nothing.
  CommandForwarder(asio::io_context& core, bool is_follower)
      : core_(core), is_follower_(is_follower) {}

  // Returns whether this node is a standby, which forwards commands. Any thread.
  [[nodiscard]] bool is_active() const { return !leads_ && !is_follower_; }

  // ---- Core thread.
  // Consumes a part of a forwarded command's response and returns true; returns false for any other
  // frame. A Welcome also makes `link` the one on which commands are forwarded.
  bool on_frame(Frame& frame, const std::shared_ptr<PeerLink>& link);
  void disconnect();   // Fails the commands under way.
  void on_promoted();  // Stops forwarding, because this node is now the primary.

 private:
  // A thread that waits for a page.
  struct Waiter {
    std::promise<Result<PartedText>> page;
    std::atomic<std::uint64_t> frames{0};  // The number of frames received for its command.
  };

  // ---- Any thread but the core thread.
  Result<Json> fetch(std::uint64_t number, PartedText request);
  void cancel(std::uint64_t number);

  // ---- Core thread.
  void send(std::uint64_t number, PartedText request, std::shared_ptr<Waiter> waiter);
  [[nodiscard]] Result<void> check_link() const;
  void flush();

  asio::io_context& core_;
  const bool is_follower_;
  std::atomic<bool> leads_{false};
  std::atomic<std::uint64_t> last_number_{0};
  std::weak_ptr<PeerLink> link_;  // The link to a primary that has sent its Welcome.
  CommandParts parts_;
  // The commands under way on this link, by number. The value is null while no page is awaited.
  std::map<std::uint64_t, std::shared_ptr<Waiter>> calls_;
};

}  // namespace tandemq
