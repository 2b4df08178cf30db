// ForwardedCommands: the primary's end of the transport for forwarded commands. It passes each
// request from the standby to a handler on a worker thread, and sends back the pages that the
// standby asks for. Only the standby can forward commands; a follower at another site cannot.
// Owned by PairService; core thread.
#pragma once

#include "base/json.hpp"
#include "base/os/worker_pool.hpp"
#include "base/result.hpp"
#include "replication/peer_link.hpp"
#include "server/pair/command_parts.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include <asio/io_context.hpp>

namespace tandemq {

// The error of a forwarded command that an exception has ended.
inline constexpr const char* kFailedOnPrimary =
    "The request failed on the primary: out of memory, or a bug in the broker.";

class ForwardedCommands {
 public:
  // Returns the next page, a JSON object. It is the last one unless it has "more": true.
  using PageSource = std::function<Json()>;
  // Executes a request from the standby `node`, and returns the first page. Sets `next` if further
  // pages follow. Called on several threads at a time.
  using Handler = std::function<Result<Json>(std::string_view request, const std::string& node,
                                             PageSource& next)>;

  explicit ForwardedCommands(asio::io_context& core) : core_(core) {}

  void start(Handler handler);
  // Waits until all handlers have returned. The core thread must have stopped.
  void stop();

  // Accepts commands from this link from now on, and ends those of the previous link.
  void connect(const std::shared_ptr<PeerLink>& link);
  // Forgets the link, and discards the pending responses. A command that has begun runs to
  // completion.
  void disconnect();
  // Consumes a part of a command from the standby and returns true. Returns false for any other
  // frame.
  bool on_frame(Frame& frame);

 private:
  struct Job {
    PageSource source;  // Null if the command has no further pages.
  };
  using Work = std::function<Json(Job&)>;

  void begin(std::uint64_t number, PartedText request);
  void send_next_page(std::uint64_t number);
  void end(std::uint64_t number);
  // Runs `work` on a worker, and sends the page that it returns.
  void run(std::uint64_t number, const std::shared_ptr<Job>& job, Work work);
  void refuse(std::uint64_t number, const std::string& error);
  void flush();

  asio::io_context& core_;
  Handler handler_;
  std::weak_ptr<PeerLink> link_;
  CommandParts parts_;
  std::map<std::uint64_t, std::shared_ptr<Job>> jobs_;  // The jobs not yet cancelled, by number.
  std::set<std::shared_ptr<Job>> busy_;  // The jobs that a worker is running, even cancelled ones.
  std::optional<WorkerPool> workers_;  // Declared last, because its threads use the other members.
};

}  // namespace tandemq
