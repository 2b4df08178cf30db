// SettingsPush: `tandemqctl pair push` between the nodes. It sends the settings of this node over
// the replication link, and takes those of the other node. They go in parts, and a thread of their
// own reads, checks and writes the files, so that records and heartbeats do not wait for them.
// Owned by PairService; core thread.
#pragma once

#include "base/result.hpp"
#include "config/pushed_settings.hpp"
#include "replication/protocol.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include <asio/io_context.hpp>
#include <asio/thread_pool.hpp>

namespace tandemq {

class SettingsPush {
 public:
  // What has changed on the node that takes them, a line each. The error says why nothing has.
  using Answer = Result<std::vector<std::string>>;
  using Answered = std::function<void(const Answer&)>;

  struct Callbacks {
    // On its own thread: the settings of this node, and their files.
    std::function<Result<PushedFiles>()> collect;
    // On its own thread: checks and writes what the other node has sent, for the next reload.
    std::function<Result<void>(const PushedFiles&)> keep;
    std::function<void(Answered)> reload;
    // The same as collect(), for a follower at another site.
    std::function<Result<PushedFiles>()> collect_for_followers = nullptr;
  };

  SettingsPush(asio::io_context& core, Callbacks callbacks)
      : core_(core), callbacks_(std::move(callbacks)) {}

  void begin(Answered answered);
  // The link was lost: what was under way in either direction is void.
  void reset();
  // What is to be sent now, in this version of the protocol. `unsent_bytes` wait in the link.
  std::vector<Frame> due(std::uint16_t version, std::size_t unsent_bytes);
  // False: the frame is about something else.
  bool take(const Frame& frame);

 private:
  // `work` runs on the other thread, then `done` gets its result on this one.
  template <class Work, class Done>
  void run(Work work, Done done);
  void send(PushedFiles files);
  void take(const SettingsPart& part);
  void answer(const Answer& answer);

  asio::io_context& core_;
  const Callbacks callbacks_;
  std::uint64_t number_ = 0;  // Of the last push of this node.
  PushedFiles unsent_;
  std::size_t sent_bytes_ = 0;  // Of the first file of them.
  Answered answered_;           // Null: no push is under way.
  std::uint64_t received_number_ = 0;
  PushedFiles received_;
  std::size_t received_bytes_ = 0;
  std::vector<Frame> answers_;   // To the other node.
  asio::thread_pool thread_{1};  // The last one: it calls what stands above.
};

}  // namespace tandemq
