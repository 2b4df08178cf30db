// ForwardedCommands: the primary's end of forwarded commands. It runs the commands of its standby
// with the handlers of the admin socket, on threads of its own, and reports them for the audit
// trail. Only the link to the standby leads here, never that of a follower at another site.
// Owned by PairService; core thread.
#pragma once

#include "admin/commands/command_handlers.hpp"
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

#include <asio/io_context.hpp>

namespace tandemq {

class ForwardedCommands {
 public:
  explicit ForwardedCommands(asio::io_context& core) : core_(core) {}

  // `report` may be null.
  void start(CommandHandlers handlers, CallReport report);
  // Returns when no handler runs any more. The core thread has stopped.
  void stop();

  void connect(const std::shared_ptr<PeerLink>& link);
  void disconnect();  // Ends the streams. A command that has begun runs to its end.
  // Sees each frame from the standby. True: the frame was for this object.
  bool take(Frame& frame);

 private:
  struct Job {
    RowSource source;  // Null: the command has no further rows.
  };
  using Work = std::function<Json(Job&)>;

  void begin(std::uint64_t number, PartedText request);
  void continue_rows(std::uint64_t number);
  void end(std::uint64_t number);
  // Runs `work` on a worker, and sends the page that it returns.
  void run(std::uint64_t number, const std::shared_ptr<Job>& job, Work work);
  void refuse(std::uint64_t number, const std::string& why);
  void flush();

  // ---- On a worker.
  [[nodiscard]] Json first_page(const PartedText& request, const std::string& node, Job& job) const;
  Result<Json> execute(const PartedText& request, AdminCall& call, Job& job) const;

  asio::io_context& core_;
  CommandHandlers handlers_;
  CallReport report_;
  std::weak_ptr<PeerLink> link_;
  CommandParts parts_;
  std::map<std::uint64_t, std::shared_ptr<Job>> jobs_;  // Until the standby cancels them.
  std::set<std::shared_ptr<Job>> busy_;  // Those that a worker has, also cancelled ones.
  std::optional<WorkerPool> workers_;    // The last member, because its threads use the others.
};

}  // namespace tandemq
