// src/server/core joins the pure broker to threads and disks. One core thread owns all state, so no
// lock protects it, and other threads do the slow I/O. Primary and Standby, the two roles, do no
// I/O themselves, so the simulator can run them too.
//
// Runner: the core thread's loop. After lead(), it passes batches of events to the Primary, records
// and table changes to the Committer and the Feed, and outputs to the sinks that own the
// connections. It decides nothing about MQTT.
//
// It works in time slices, between which the io_context's other handlers run: heartbeats, the link
// to the peer, the witness. So no backlog makes this node look dead, but a step that hangs does.
// Between two steps it also makes small writes to the log. While such a write hangs, a SpareThread
// is the core thread.
// Owned by Node; core thread, unless a method says otherwise.
#pragma once

#include "base/mailbox.hpp"
#include "replication/feed.hpp"
#include "server/core/body_reader.hpp"
#include "server/core/clock.hpp"
#include "server/core/commit_timings.hpp"
#include "server/core/committer.hpp"
#include "server/core/connection_log.hpp"
#include "server/core/log_progress.hpp"
#include "server/core/primary.hpp"
#include "server/core/spare_thread.hpp"
#include "server/core/step_timer.hpp"
#include "server/core/time_slice.hpp"
#include "storage/store/store.hpp"

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>

namespace tandemq {

struct LoopOptions {
  // Reports each step that takes at least `long_step` of CPU time.
  Milliseconds long_step = Milliseconds::max();
  std::function<void(Milliseconds took, const std::string& operation)> on_long_step{};
  Milliseconds blocked_max = 100ms;  // The longest time for which a hung write stops the loop.
  // Called once the io_context has stopped. Runner::loop() itself returns only after a hung write.
  std::function<void()> on_stopped{};
};

class Runner {
 public:
  using Closure = std::function<void(Primary&, Instant)>;

  // An owner of connections: a hub, or administration. Called on the core thread.
  struct Sink {
    std::function<void(Outputs&&)> execute;
    std::function<void(std::size_t)> events_taken;  // Reports how many events were processed.
    // With true, reads the input that has arrived, and then none until the next call. With false,
    // reads input as it arrives again. Optional; see Coalescing.
    std::function<void(bool)> poll = nullptr;
  };

  // The parts of a primary whose TermStart is on the disk. They must stay valid until finish().
  struct Role {
    Primary& primary;
    Feed& feed;
    Store& store;
    std::function<Lsn()> archived;                    // See Committer.
    std::function<void(Instant)> replicate;           // Sends the feed's frames, once per batch.
    std::function<void(LoginToCheck&&)> check_login;  // Must lead to put_login_result().
  };

  Runner(asio::io_context& io, const Clock& clock, ConnectionLog& log);
  // Runs the io_context and the time slices, until the io_context is stopped.
  void loop(LoopOptions options = {});
  // Sets the Committer whose new records loop() writes or passes on after each step; null for none.
  // lead() sets the primary's.
  void set_committer(Committer* committer) { active_committer_ = committer; }
  // See StepTimer::begin_step(). For handlers of the io_context that run for each message.
  void begin_step() {
    if (step_timer_) step_timer_->begin_step();
  }
  // Starts serving as the primary. Call it once.
  void lead(const Config& config, Role role);
  [[nodiscard]] bool leads() const { return role_.has_value(); }
  [[nodiscard]] Feed& feed() { return role_->feed; }  // Only while this node leads.

  // Returns the broker's data, or null unless this node leads. A broadcast may be half done.
  [[nodiscard]] const BrokerContext* broker_context() const {
    return role_ && !retired_ ? &role_->primary.broker().context() : nullptr;
  }

  // Registers a sink, and returns the number that its connection ids must carry.
  std::uint8_t add_sink(Sink sink);
  // Processes the events at once, or queues them if the core is busy. Empties `events`.
  void run_events(std::uint8_t sink, std::vector<Event>& events);
  void run(const Closure& closure);  // Runs the closure now, as a batch of its own.
  // Asks the store to free disk space, in the background.
  void reclaim() {
    if (committer_) committer_->reclaim();
  }
  // Ends the role while loop() continues. Nothing more is sealed or sent, and posted work is
  // rejected as on a standby.
  void retire();
  [[nodiscard]] bool is_retired() const { return retired_; }
  // Seals the last record, and returns when the log is on the disk. No batch may follow.
  void finish();

  // Queues the events of a sink for the next batch, and empties `events`. Any thread.
  void put_events(std::uint8_t sink, std::vector<Event>& events);
  // Queues the result of a password check for the next batch. Any thread.
  void put_login_result(PasswordChecked result);
  // Queues `closure` to run on the core thread. If this node is not the primary, `otherwise` runs
  // instead. Any thread.
  void post(Closure closure, std::function<void()> otherwise = nullptr);
  // Keeps the log from `from` on for followers, within `allowance` extra bytes; see SiteLogSender.
  void keep_log(Lsn from, std::uint64_t allowance) {
    site_allowance_ = allowance;  // First, because Committer reads it second.
    site_followed_ = from;
  }
  // Returns the core's event loop. Once it has stopped, no posted work runs.
  [[nodiscard]] const asio::io_context& io() const { return io_; }

  [[nodiscard]] const Clock& clock() const { return clock_; }
  [[nodiscard]] CommitTimings& timings() { return timings_; }

 private:
  struct Batch {
    std::uint8_t sink = 0;
    bool counted = true;  // False if the sink expects no events_taken() for them.
    std::vector<Event> events;
  };
  struct Posted {
    Closure closure;  // Null if only the log has made progress.
    std::function<void()> otherwise;
  };

  // Values from other threads, in order. They are drained together and processed over any number
  // of slices.
  template <class Value>
  struct Backlog {
    explicit Backlog(asio::io_context& io);
    [[nodiscard]] bool has_drained() const { return next < drained.size(); }
    [[nodiscard]] bool has_any() const { return has_mail || has_drained(); }
    void drain();  // Call it only when has_drained() is false.

    Mailbox<Value> mailbox;
    bool has_mail = false;  // The mailbox has woken the core thread since the last drain().
    std::vector<Value> drained;
    std::size_t next = 0;  // Index in `drained`.
  };

  [[nodiscard]] bool has_work() const;
  bool run_step();
  void write_log(bool has_outputs);
  void run_slice();
  void end_step();
  void blame(std::string_view operation, Instant began);
  void serve_others();
  void wait_for_work();
  void poll_sinks();
  void stop_polling();
  void reject_pending();
  void step_events(Instant now);
  void run_closures(Instant now);
  void step(Event& event, Instant now);
  void log_accepted(Instant now);  // Logs the newly accepted clients.
  [[nodiscard]] bool is_hidden(const Connection& connection) const;  // True if it is not logged.
  [[nodiscard]] const Connection* find_connection(ConnectionId id) const;  // Null if it is closed.
  // `only_events` says that nothing but clients' events has happened in this batch.
  void finish_batch(Instant now, bool only_events = false);
  void take_log_progress();
  void commit();
  void report_processed_events();
  void execute(Outputs&& outputs);
  void set_timer(Instant now);

  asio::io_context& io_;
  const Clock& clock_;
  ConnectionLog& log_;
  std::optional<Role> role_;
  bool retired_ = false;
  LogProgress progress_;
  std::atomic<Lsn> followed_{UINT64_MAX};  // The feed needs the log from here on.
  std::atomic<std::uint64_t> allowance_{0};
  std::atomic<Lsn> site_followed_{UINT64_MAX};  // The same for followers at other sites.
  std::atomic<std::uint64_t> site_allowance_{0};
  Backlog<Batch> batches_;
  std::size_t next_event_ = 0;  // Index in the next batch.
  Backlog<Posted> closures_;
  bool tick_is_due_ = false;
  bool is_polling_ = false;     // The sinks read their input only when timer_ expires.
  bool is_coalescing_ = false;  // The input of all sinks is being read into one batch.
  TimeSlice slice_;
  std::optional<StepTimer> step_timer_;  // Set by loop().
  LoopOptions options_;
  Committer* active_committer_ = nullptr;
  std::string blamed_;  // The slow operation of this step, if any.
  // The time that other handlers may take before the next slice. Zero: the core is not busy.
  std::chrono::steady_clock::duration pause_{};
  std::vector<Sink> sinks_;
  std::vector<Outputs> by_sink_;
  asio::steady_timer timer_;
  Instant timer_at_ = Instant::never();
  CommitTimings timings_;
  CommitTimer commit_timer_{timings_.commit_ns};
  std::vector<std::size_t>
      unreported_events_;  // By sink: processed events that are not reported yet.
  bool has_unreported_events_ = false;
  bool has_new_outputs_ = false;  // The current step has passed outputs to a sink.
  // Declared last, because their threads use the members above.
  std::optional<Committer> committer_;
  std::optional<BodyReader> body_reader_;
  std::optional<SpareThread> spare_;  // Set while loop() runs.
};

}  // namespace tandemq
