// CommandForwarder: the standby's end of forwarded commands. It sends a command with its caller to
// the primary, and fetches the answer page by page, so a slow reader slows only its own command.
// The core thread only passes parts on: the thread of the caller writes and parses the JSON.
// replication/README.md describes the messages. Owned by PairService.
#pragma once

#include "admin/commands/admin_call.hpp"
#include "admin/commands/command_handlers.hpp"
#include "base/result.hpp"
#include "os/worker_pool.hpp"
#include "pair/command_parts.hpp"
#include "replication/peer_link.hpp"

#include <atomic>
#include <cstdint>
#include <functional>
#include <future>
#include <map>
#include <memory>
#include <string>

#include <asio/io_context.hpp>

namespace tandemq {

class CommandForwarder {
 public:
  using Done = std::function<void(Result<Json>)>;

  // `is_follower`: this node is a follower at another site, which forwards nothing.
  CommandForwarder(asio::io_context& core, bool is_follower);

  // For the servers of commands. Their threads wait in these functions.
  [[nodiscard]] CommandForwarding forwarding();

  // ---- Core thread.
  // Runs a command of the table on the primary, and calls `done` later on the core thread, unless
  // this run of the node ends first. The answer is the record, or the rows as an array.
  void forward(std::string command, Json arguments, AdminCall caller, Done done);
  // Sees each frame from the primary. True: the frame was for this object alone.
  bool take(Frame& frame, const std::shared_ptr<PeerLink>& link);
  void disconnect();  // Fails the commands under way.
  void retire();      // This node leads.

 private:
  class Stream;
  // A thread that waits for a page.
  struct Waiter {
    std::promise<Result<PartedText>> page;
    std::atomic<std::uint64_t> frames{0};  // Received for its command.
  };

  // ---- Any thread but the core's.
  Result<Json> ask_record(std::string_view command, const Json& arguments, const AdminCall& caller);
  Result<RowSource> ask_rows(std::string_view command, const Json& arguments,
                             const AdminCall& caller);
  Result<Json> ask_all(const std::string& command, const Json& arguments, const AdminCall& caller);
  // Sends the request, or asks for the next page if `request` has no parts.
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
  std::weak_ptr<PeerLink> link_;  // To a primary that has welcomed this node.
  CommandParts parts_;
  // The commands under way on this link. Null: no page is awaited at the moment.
  std::map<std::uint64_t, std::shared_ptr<Waiter>> calls_;
  WorkerPool workers_;  // For forward(). The last member, because its threads use the others.
};

}  // namespace tandemq
