#include "storage/timeline/service.hpp"

#include "base/fmt.hpp"
#include "base/os/thread_name.hpp"
#include "base/text.hpp"
#include "storage/timeline/database.hpp"
#include "storage/timeline/entry_queue.hpp"
#include "storage/timeline/recorder.hpp"
#include "storage/timeline/samples.hpp"

#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <deque>
#include <map>
#include <mutex>
#include <optional>
#include <utility>
#include <vector>

namespace tandemq::timeline {
namespace {

constexpr Milliseconds kWriteInterval = 1s;  // For the events of clients, and after an error.
constexpr Milliseconds kStalledAfter = 5s;   // For one call of the database.
constexpr Milliseconds kStopTimeout = 3s;
constexpr Milliseconds kLossReportedFor = 10min;
constexpr Milliseconds kSamplesSpan = 2 * Sampler::kInterval;  // An entry has three samples.
constexpr std::size_t kRareBytesMax = 2U << 20U;
constexpr std::size_t kRoutineBytesMax = 16U << 20U;
// A batch is small, and followed by a pause of several round trips, to leave the link to the log.
constexpr std::size_t kBatchBytes = 16U << 10U;
constexpr int kPauseRoundTrips = 4;
constexpr const char* kDiskStalled = "The disk does not respond.";

Instant steady_now() {
  return to_instant(std::chrono::steady_clock::now());
}

Instant wall_now() {
  return to_instant(std::chrono::system_clock::now());
}

// Restores the order and the limits of a page to which entries were added.
void sort_and_limit(Page& page, const Query& query) {
  std::vector<Entry>& entries = page.entries;
  std::ranges::stable_sort(entries, {}, &Entry::at);
  if (query.newest_of_each) {
    std::map<std::pair<Kind, std::string>, std::size_t> remaining;
    for (const Entry& entry : entries) ++remaining[{entry.kind, entry.subject}];
    std::erase_if(entries, [&](const Entry& entry) {
      return entry.subject.empty() || --remaining[{entry.kind, entry.subject}] > 0;
    });
  }
  if (entries.size() <= query.limit) return;
  entries.erase(entries.begin(), entries.end() - static_cast<std::ptrdiff_t>(query.limit));
  page.has_more = true;
}

}  // namespace

// Backlog: entries that wait for the disk. It is bounded, and discards the oldest ones, so that it
// always knows what has happened recently. The entries are numbered in the order of their arrival,
// which lets the owner release its lock between two calls.
class Backlog {
 public:
  static constexpr std::size_t kSliceMax = 256;  // Entries.

  // `node` is the name for the entries that have none.
  Backlog(std::size_t bytes_max, const std::string& node) : bytes_max_(bytes_max), node_(node) {}

  EntryQueue& entries() { return entries_; }  // For appending. Call trim() afterwards.

  // Discards the oldest entries until the rest fit, and returns the number of their events.
  std::uint64_t trim() {
    std::uint64_t discarded = 0;
    while (entries_.decoded_bytes() > bytes_max_) {  // A query may copy them all.
      const Entry oldest = entries_[0];
      discarded += oldest.count;
      complete_since_ = std::max(complete_since_, end_of(oldest) + 1ms);
      remove_before(first_ + 1);
    }
    return discarded;
  }

  // Copies up to kSliceMax entries, from the number `next` on, and advances `next` past them.
  std::vector<Entry> slice(std::uint64_t& next) const {
    std::vector<Entry> copies;
    for (next = std::max(next, first_); next < next_number() && copies.size() < kSliceMax; ++next)
      copies.push_back(entries_[next - first_]);
    for (Entry& copy : copies)
      if (copy.node.empty()) copy.node = node_;
    return copies;
  }

  void remove_before(std::uint64_t number) {
    for (; first_ < number; ++first_) entries_.pop_front();
  }

  [[nodiscard]] bool empty() const { return entries_.empty(); }
  [[nodiscard]] std::uint64_t next_number() const { return first_ + entries_.size(); }
  // Returns a time after all discarded entries, or zero if there were none.
  [[nodiscard]] Instant complete_since() const { return complete_since_; }

 private:
  std::size_t bytes_max_;
  const std::string& node_;
  std::uint64_t first_ = 0;
  EntryQueue entries_;
  Instant complete_since_;
};

// The mutex guards all members, and is never held during I/O. Times are those of steady_now().
struct Service::Shared {
  using Lock = std::unique_lock<std::mutex>;
  struct Request {
    Query query;
    std::optional<Result<Page>> page{};
  };
  // The parts of a report, each of which may be absent. A newer part replaces an unprocessed one.
  struct Parts {
    std::optional<std::string> version;
    std::string batch;
    std::string samples;
  };

  EntryQueue& queue_for(Kind kind) { return (is_about_client(kind) ? routine : rare).entries(); }

  void queue(const Entry& entry) {
    queue_for(entry.kind).push_back(entry);
    trim();
  }

  void trim() {
    const std::uint64_t count = rare.trim() + routine.trim();
    if (count == 0) return;
    discarded += count;
    discarded_until = steady_now() + kLossReportedFor;
  }

  // Queues the unstored samples. The peer may store its own too, which chart_of() tolerates.
  void seal(Entry& samples) {
    if (samples.data.empty()) return;
    queue(std::exchange(samples, Entry()));
    has_work.notify_one();
  }

  [[nodiscard]] bool is_stalled() const { return steady_now() >= busy_since + kStalledAfter; }

  // Adds the entries that are only in memory to the result of the database.
  Result<Page> with_unstored(Lock& lock, const Query& query, Result<Page> page) {
    if (!page && query.until < stored_until)
      return failure("The timeline is unreadable. {}", page.error().text);
    if (!page) page = Page();
    Instant& since = page->complete_since;
    if (since == Instant{}) since = stored_until;  // The file is unreadable, or still empty.
    since = std::max(since, rare.complete_since());
    if (query.kinds.empty() || std::ranges::any_of(query.kinds, is_about_client))
      since = std::max(since, routine.complete_since());
    std::vector<Entry>& entries = page->entries;
    const std::size_t stored = entries.size();
    for (const Entry* const samples : {&own_samples, &peer_samples})
      if (!samples->data.empty() && is_selected(*samples, query)) entries.push_back(*samples);
    for (const Backlog* const backlog : {&rare, &routine}) {
      for (std::uint64_t next = 0, end = backlog->next_number(); next < end;) {
        std::vector<Entry> slice = backlog->slice(next);
        lock.unlock();
        for (Entry& entry : slice)
          if (is_selected(entry, query)) entries.push_back(std::move(entry));
        lock.lock();
      }
    }
    if (entries.size() == stored) return page;
    lock.unlock();
    sort_and_limit(*page, query);
    lock.lock();
    return page;
  }

  std::mutex mutex;
  std::condition_variable has_work;
  std::condition_variable has_result;
  std::string node;
  Limits limits;
  Backlog rare{kRareBytesMax, node};
  Backlog routine{kRoutineBytesMax, node};  // The events of clients.
  Entry own_samples;
  Entry peer_samples;
  std::deque<std::shared_ptr<Request>> requests;

  bool is_link_new = false;
  Parts incoming;
  Parts outgoing;
  std::function<void()> listener;

  Instant busy_since = Instant::never();  // The start of the running call of the database.
  Instant stored_until = wall_now();      // The wall time of the last successful write.
  std::string error;                      // The error of the last round of writes.
  std::string damage;
  Instant damage_until;
  std::uint64_t discarded = 0;
  Instant discarded_until;
  bool is_stopping = false;
  bool has_stopped = false;
};

// The state of the thread, which holds the lock except while it waits or calls the database.
class Service::Worker {
 public:
  Worker(Shared& shared, const std::string& directory)
      : shared_(shared), lock_(shared.mutex), database_(std::make_unique<Database>(directory)) {}

  void run() {
    while (!shared_.is_stopping) {
      const Instant due = next_round_at();
      const Instant now = steady_now();
      if (due <= now) run_round();
      if (!shared_.requests.empty()) {
        answer_request();
      } else if (due > now) {
        shared_.has_work.wait_for(lock_, std::min(due, now + 1h) - now);
      }
    }
    for (Backlog* const backlog : {&shared_.rare, &shared_.routine})
      while (!backlog->empty())
        if (!store_slice(*backlog)) break;
    lock_.unlock();
    database_.reset();
    lock_.lock();
    shared_.has_stopped = true;
    shared_.has_result.notify_all();
  }

 private:
  // Runs a call of the database without the lock, and notes its error.
  template <class Call>
  auto on_disk(Call call) {
    database_->set_limits(shared_.limits);
    shared_.busy_since = steady_now();
    lock_.unlock();
    auto result = call();
    lock_.lock();
    shared_.busy_since = Instant::never();
    if (result) return result;
    shared_.error = result.error().text;
    retry_at_ = steady_now() + kWriteInterval;
    if (result.error().cause == Error::Cause::damage) {
      shared_.damage = shared_.error;
      shared_.damage_until = steady_now() + kLossReportedFor;
      announced_.reset();
    }
    return result;
  }

  [[nodiscard]] Instant next_round_at() const {
    if (!shared_.error.empty()) return retry_at_;
    if (!shared_.rare.empty() || shared_.is_link_new || shared_.incoming.version ||
        !shared_.incoming.batch.empty())
      return Instant{};
    return std::min(shared_.routine.empty() ? Instant::never() : routine_at_,
                    peer_ && may_have_news_ ? batch_at_ : Instant::never());
  }

  // A round stores one slice of each backlog, so that a flood holds up no rare event and no query.
  void run_round() {
    if (!store_slice(shared_.rare)) return;
    if (!shared_.routine.empty() && steady_now() >= routine_at_) {
      if (!store_slice(shared_.routine)) return;
      if (shared_.routine.empty()) routine_at_ = steady_now() + kWriteInterval;
    }
    if (receive() && send()) shared_.error.clear();
  }

  // The next three functions return false after an error.
  bool store_slice(Backlog& backlog) {
    std::uint64_t next = 0;
    const std::vector<Entry> slice = backlog.slice(next);
    if (slice.empty()) return true;
    const Result<void> stored = on_disk([&] { return database_->append(slice, wall_now()); });
    backlog.remove_before(next - slice.size() + database_->appended());
    if (database_->appended() > 0) shared_.stored_until = wall_now();
    may_have_news_ = true;
    return stored.has_value();
  }

  bool receive() {
    if (std::exchange(shared_.is_link_new, false)) {
      announced_.reset();
      peer_.reset();
    }
    if (shared_.incoming.version) {
      peer_ = decode_version(*std::exchange(shared_.incoming.version, std::nullopt));
      may_have_news_ = true;
      if (const auto sent_at = std::exchange(batch_sent_at_, std::nullopt)) {
        const Instant now = steady_now();
        batch_at_ = now + std::min(kPauseRoundTrips * (now - *sent_at), kWriteInterval);
      }
    }
    if (!shared_.incoming.batch.empty()) unmerged_ = std::exchange(shared_.incoming.batch, {});
    if (unmerged_.empty()) return true;
    if (!on_disk([&] { return database_->merge(unmerged_, wall_now()); })) return false;
    unmerged_.clear();
    return true;
  }

  // A batch travels with the Version that includes it, so that the peer does not send it back.
  bool send() {
    const auto version = on_disk([&] { return database_->version().map(encode_version); });
    if (!version) return false;
    if (peer_ && may_have_news_ && steady_now() >= batch_at_) {
      Version advanced = *peer_;
      auto batch = on_disk([&] { return database_->batch_for(advanced, kBatchBytes); });
      if (!batch) return false;
      may_have_news_ = false;
      if (!batch->empty()) {
        shared_.outgoing.batch = std::move(*batch);
        batch_sent_at_ = steady_now();
        peer_.reset();
      }
    }
    if (*version != announced_) shared_.outgoing.version = announced_ = *version;
    if (shared_.listener) shared_.listener();
    return true;
  }

  void answer_request() {
    const std::shared_ptr<Shared::Request> request = std::move(shared_.requests.front());
    shared_.requests.pop_front();
    Result<Page> page = on_disk([&] { return database_->query(request->query); });
    request->page.emplace(shared_.with_unstored(lock_, request->query, std::move(page)));
    shared_.has_result.notify_all();
  }

  Shared& shared_;
  Shared::Lock lock_;
  std::unique_ptr<Database> database_;
  Instant retry_at_;
  Instant routine_at_;  // The earliest time for the next write of the events of clients.

  std::optional<std::string> announced_;  // The encoded Version that the peer has last been sent.
  std::optional<Version> peer_;           // The peer's Version, until a batch has answered it.
  bool may_have_news_ = false;  // Whether either Version has changed since the last comparison.
  std::optional<Instant> batch_sent_at_;
  Instant batch_at_;      // The earliest time for the next batch.
  std::string unmerged_;  // The peer's last batch, until it is stored.
};

Service::Service(std::string directory, std::string node, Limits limits)
    : shared_(std::make_shared<Shared>()) {
  shared_->node = std::move(node);
  shared_->limits = limits;
  thread_ = std::thread([shared = shared_, path = std::move(directory)] {
    name_thread("timeline");
    Worker(*shared, path).run();
  });
}

Service::~Service() {
  Shared::Lock lock(shared_->mutex);
  shared_->seal(shared_->own_samples);
  shared_->seal(shared_->peer_samples);
  shared_->listener = nullptr;
  shared_->is_stopping = true;
  shared_->has_work.notify_one();
  const bool has_stopped = shared_->has_result.wait_for(
      lock, shared_->is_stalled() ? 0ms : kStopTimeout, [this] { return shared_->has_stopped; });
  lock.unlock();
  has_stopped ? thread_.join() : thread_.detach();
}

void Service::set_limits(Limits limits) {
  const std::lock_guard lock(shared_->mutex);
  shared_->limits = limits;
}

void Service::add(Entry entry) {
  shorten(entry);
  const std::lock_guard lock(shared_->mutex);
  entry.node = shared_->node;
  shared_->queue(entry);
  shared_->has_work.notify_one();
}

void Service::add_all(Recorder& recorder, Milliseconds wall_ahead) {
  if (recorder.empty()) return;
  const std::lock_guard lock(shared_->mutex);
  recorder.move_to([this](Kind kind) -> EntryQueue& { return shared_->queue_for(kind); },
                   wall_ahead);
  shared_->trim();
  shared_->has_work.notify_one();
}

void Service::add_sample(const Sample& sample) {
  const std::lock_guard lock(shared_->mutex);
  Entry& samples = shared_->own_samples;
  shared_->seal(shared_->peer_samples);  // This node has taken over.
  // An entry does not span a step of the clock, or a time as the standby.
  if (sample.at <= end_of(samples) || sample.at > end_of(samples) + kSamplesSpan)
    shared_->seal(samples);
  samples.node = shared_->node;
  append_sample(samples, sample);
  shared_->outgoing.samples = encode_entry(samples);
  if (shared_->listener) shared_->listener();
  if (sample.at - samples.at >= kSamplesSpan) shared_->seal(samples);
}

Result<Page> Service::query(const Query& query) const {
  const auto request = std::make_shared<Shared::Request>(Shared::Request{query});
  Shared::Lock lock(shared_->mutex);
  shared_->requests.push_back(request);
  shared_->has_work.notify_one();
  while (!request->page && !shared_->is_stalled()) shared_->has_result.wait_for(lock, 100ms);
  if (request->page) return std::move(*request->page);
  std::erase(shared_->requests, request);
  return shared_->with_unstored(lock, query, failure(kDiskStalled));
}

std::string Service::problem() const {
  const std::lock_guard lock(shared_->mutex);
  const Instant now = steady_now();
  if (shared_->is_stalled()) return kDiskStalled;
  if (!shared_->error.empty()) return shared_->error;
  if (now < shared_->damage_until) return shared_->damage;
  if (now >= shared_->discarded_until) return {};
  return fmt::format("{} could not be stored in time.", plural(shared_->discarded, "event"));
}

void Service::begin_link() {
  const std::lock_guard lock(shared_->mutex);
  shared_->seal(shared_->own_samples);
  shared_->seal(shared_->peer_samples);  // The peer may have lost them in a crash.
  shared_->incoming = {};
  shared_->outgoing = {};
  shared_->is_link_new = true;
  shared_->has_work.notify_one();
}

void Service::set_listener(std::function<void()> listener) {
  const std::lock_guard lock(shared_->mutex);
  shared_->listener = std::move(listener);
}

std::string Service::take_report() {
  const std::lock_guard lock(shared_->mutex);
  const Shared::Parts parts = std::exchange(shared_->outgoing, {});
  std::string report;
  if (!parts.version && parts.batch.empty() && parts.samples.empty()) return report;
  Writer writer(report);
  writer.u8(parts.version ? 1 : 0);
  writer.varint_bytes(parts.version.value_or(""));
  writer.varint_bytes(parts.batch);
  writer.varint_bytes(parts.samples);
  return report;
}

void Service::on_report(ByteView report) {
  Reader reader(report);
  const bool has_version = reader.u8() != 0;
  const ByteView version = reader.varint_bytes();
  const ByteView batch = reader.varint_bytes();
  std::optional<Entry> samples = decode_entry(reader.varint_bytes());
  if (!reader.ok()) return;  // A later version may append parts.
  const std::lock_guard lock(shared_->mutex);
  if (has_version) shared_->incoming.version.emplace(version);
  if (!batch.empty()) shared_->incoming.batch = batch;
  if (samples && samples->kind == Kind::sample) shared_->peer_samples = std::move(*samples);
  shared_->has_work.notify_one();
}

}  // namespace tandemq::timeline
