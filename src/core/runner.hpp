// Runner: the core thread's loop while this node leads. It drains events in batches and passes them
// to the Primary. It forwards records and table changes to the committer and the feed, read
// requests to the body reader, and outputs to the sinks that own the connections. It decides
// nothing about MQTT. Only this thread calls the Primary, and there is none before lead().
//
// It works in time slices. Between two of them, all other handlers of the io_context come first:
// heartbeats, the link to the peer, the witness. So a backlog of any size does not make this node
// silent, while a step that never ends does.
// Owned by node; the core's io_context. Any thread may call put_events() and post().
#pragma once

#include "base/mailbox.hpp"
#include "core/body_reader.hpp"
#include "core/clock.hpp"
#include "core/commit_timings.hpp"
#include "core/committer.hpp"
#include "core/connection_log.hpp"
#include "core/log_progress.hpp"
#include "core/primary.hpp"
#include "core/step_timer.hpp"
#include "core/time_slice.hpp"
#include "replication/feed.hpp"
#include "store/store.hpp"

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>

namespace tandemq {

class Runner {
 public:
  using Closure = std::function<void(Primary&, Instant)>;

  // An owner of connections: a hub, or administration. Called on the core thread.
  struct Sink {
    std::function<void(Outputs&&)> execute;
    std::function<void(std::size_t)> events_taken;  // Reports how many events were processed.
  };

  // The role, once its TermStart is on the disk. All of it outlives the Runner's work.
  struct Role {
    Primary& primary;
    Feed& feed;
    Store& store;
    std::function<Lsn()> archived;           // See Committer.
    std::function<void(Instant)> replicate;  // Carries out what the feed wants; once a batch.
    std::function<void(LoginToCheck&&)> check_login;  // Answered by put_login_result().
  };

  Runner(asio::io_context& io, const Clock& clock, ConnectionLog& log);
  // Runs the io_context and the time slices, until the io_context is stopped.
  void loop();
  // From now on this node serves; core thread, once.
  void lead(const Config& config, Role role);
  [[nodiscard]] bool leads() const { return role_.has_value(); }
  [[nodiscard]] Feed& feed() { return role_->feed; }  // Only while this node leads.

  // Core thread. The number that the sink's connection ids must carry.
  std::uint8_t add_sink(Sink sink);
  // Begins with the events at once, unless the core is busy; takes the content.
  void run_events(std::uint8_t sink, std::vector<Event>& events);
  void run(const Closure& closure);  // A batch of its own, at once.
  // The disk is nearly full: see Store.
  void reclaim() {
    if (committer_) committer_->reclaim();
  }
  // The role is over, but loop() goes on. From now on nothing is sealed or sent, and posted work
  // is turned away as by a node that does not lead.
  void retire() { retired_ = true; }
  [[nodiscard]] bool is_retired() const { return retired_; }
  // Everything that was sealed is on the disk when it returns; nothing may come after it.
  void finish();

  // Any thread: with the next batch.
  void put_events(std::uint8_t sink, std::vector<Event>& events);  // Takes the content.
  void put_login_result(PasswordChecked result);
  // `otherwise` is called in its place by a node that does not lead.
  void post(Closure closure, std::function<void()> otherwise = nullptr);
  // Keeps the log from `from` on for followers, with `allowance` extra bytes: see SiteLogSender.
  void keep_log(Lsn from, std::uint64_t allowance) {
    site_allowance_ = allowance;  // Before what it belongs to.
    site_followed_ = from;
  }
  // When it has stopped, nothing that was posted and has not run will run any more.
  [[nodiscard]] const asio::io_context& io() const { return io_; }

  // When the first client was let in; never: none was.
  [[nodiscard]] Instant first_client_at() const { return first_client_at_; }
  [[nodiscard]] const Clock& clock() const { return clock_; }
  [[nodiscard]] CommitTimings& timings() { return timings_; }

 private:
  struct Batch {
    std::uint8_t sink = 0;
    bool counted = true;  // False: these were not among the sink's events under way.
    std::vector<Event> events;
  };
  struct Posted {
    Closure closure;
    std::function<void()> otherwise;
  };

  // Values from other threads, in order. They are drained together and processed over any number
  // of slices.
  template <class Value>
  struct Backlog {
    explicit Backlog(asio::io_context& io);
    [[nodiscard]] bool has_drained() const { return next < drained.size(); }
    [[nodiscard]] bool has_any() const { return has_mail || has_drained(); }
    void drain();  // Only after all that were drained before have been processed.

    Mailbox<Value> mailbox;
    bool has_mail = false;  // The mailbox has woken the core thread since the last drain().
    std::vector<Value> drained;
    std::size_t next = 0;  // Index in `drained`.
  };

  [[nodiscard]] bool has_work() const;
  void run_slice();
  void serve_others(StepTimer& timer);
  void reject_pending();
  void step_events(Instant now);
  void run_closures(Instant now);
  void step(Event& event, Instant now);
  void log_accepted(Instant now);  // Clients that were let in since.
  [[nodiscard]] bool is_hidden(const Connection& connection) const;        // From the log.
  [[nodiscard]] const Connection* find_connection(ConnectionId id) const;  // Null: it is gone.
  void finish_batch(Instant now);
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
  std::atomic<Lsn> site_followed_{UINT64_MAX};  // The same of followers at other sites.
  std::atomic<std::uint64_t> site_allowance_{0};
  Backlog<Batch> batches_;
  std::size_t next_event_ = 0;  // Index in the next batch.
  Backlog<Posted> closures_;
  bool tick_is_due_ = false;
  TimeSlice slice_;
  // The time that other handlers may take before the next slice. Zero: the core is not busy.
  std::chrono::steady_clock::duration pause_{};
  std::vector<Sink> sinks_;
  std::vector<Outputs> by_sink_;
  asio::steady_timer timer_;
  Instant timer_at_ = Instant::never();
  Instant first_client_at_ = Instant::never();
  CommitTimings timings_;
  CommitTimer commit_timer_{timings_.commit_ns};
  std::vector<std::size_t>
      unreported_events_;  // By sink: processed events that are not reported yet.
  bool has_unreported_events_ = false;
  // Declared last, because their threads use the members above.
  std::optional<Committer> committer_;
  std::optional<BodyReader> body_reader_;
};

}  // namespace tandemq
