// ForwardedCommands: the primary's end of the transport for forwarded commands. It hands each
// request of its standby to a handler, on threads of its own, and sends back the pages that the
// standby asks for. Only the link to the standby leads here, never that of a follower at another
// site.
// Owned by PairService; core thread.
#pragma once

#include "base/json.hpp"
#include "base/result.hpp"
#include "os/worker_pool.hpp"
#include "pair/command_parts.hpp"
#include "replication/peer_link.hpp"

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
  // Returns when no handler runs any more. The core thread has stopped.
  void stop();

  void connect(const std::shared_ptr<PeerLink>& link);
  void disconnect();  // Ends the streams. A command that has begun runs to its end.
  // Sees each frame from the standby. True: the frame was for this object.
  bool on_frame(Frame& frame);

 private:
  struct Job {
    PageSource source;  // Null: the command has no further pages.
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
  std::map<std::uint64_t, std::shared_ptr<Job>> jobs_;  // Until the standby cancels them.
  std::set<std::shared_ptr<Job>> busy_;  // Those that a worker has, also cancelled ones.
  std::optional<WorkerPool> workers_;    // The last member, because its threads use the others.
};

}  // namespace tandemq
