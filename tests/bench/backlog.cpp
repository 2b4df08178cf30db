#include "tests/bench/backlog.hpp"

#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "tests/bench/endpoints.hpp"

namespace tandemq {
namespace {

constexpr std::uint32_t kLookEvery = 20'000;  // Messages between two looks at the memory.
constexpr std::uint32_t kWindow = 50;
constexpr std::int64_t kSilence_ns = 30'000'000'000;
constexpr std::size_t kScratch_bytes = 1024 * 1024;

class Backlog {
 public:
  explicit Backlog(const Settings& settings) : settings_(settings), scratch_(kScratch_bytes) {}

  Result<BacklogStats> run() {
    const bool fetches = settings_.scenario == "backlog";
    for (std::uint32_t i = 0; fetches && i < settings_.connections; ++i) {
      auto client = subscriber_client(i);
      if (!client) return tl::unexpected(client.error());
      if (auto done = client->subscribe(settings_, settings_.topic + "/" + std::to_string(i));
          !done)
        return tl::unexpected(done.error());
    }
    const std::int64_t begin_ns = monotonic_ns();
    if (auto done = publish_all(); !done) return tl::unexpected(done.error());
    const std::int64_t queued_ns = monotonic_ns();
    stats_.rss_queued_max = std::exchange(rss_max_, 0);
    stats_.publish_s = static_cast<double>(queued_ns - begin_ns) / 1e9;
    if (!fetches) return stats_;
    if (auto done = fetch_all(); !done) return tl::unexpected(done.error());
    stats_.rss_drained_max = rss_max_;
    stats_.fetch_s = static_cast<double>(monotonic_ns() - queued_ns) / 1e9;
    return stats_;
  }

 private:
  Result<Client> subscriber_client(std::uint32_t i) {
    return Client::connect(settings_, "backlog-" + std::to_string(i), true, 0);
  }
  [[nodiscard]] std::uint32_t each() const { return settings_.messages / settings_.connections; }

  // Messages that each publisher has to have sent after this time.
  [[nodiscard]] std::uint64_t due_by(std::int64_t elapsed_ns) const {
    if (settings_.rate == 0) return UINT64_MAX;
    const auto elapsed_us = static_cast<std::uint64_t>(elapsed_ns / 1'000);
    return elapsed_us * settings_.rate / settings_.connections / 1'000'000;
  }

  Result<void> publish_all() {
    for (std::uint32_t i = 0; i < settings_.connections; ++i) {
      auto client = Client::connect(settings_, "publisher-" + std::to_string(i), false, 0);
      if (!client) return tl::unexpected(client.error());
      publishers_.emplace_back(std::move(*client), settings_, i, 1).client.start_traffic();
    }
    const std::uint32_t window = settings_.window > 1 ? settings_.window : kWindow;
    const std::int64_t begin_ns = monotonic_ns();
    while (true) {
      bool open = false;
      for (Publisher& sender : publishers_) {
        const std::uint64_t due =
            std::min<std::uint64_t>(each(), due_by(monotonic_ns() - begin_ns));
        while (sender.sent_count() < due && sender.unacknowledged_count() < window)
          sender.append(monotonic_ns());
        open = open || sender.unacknowledged_count() > 0 || sender.sent_count() < each();
      }
      if (!open) break;
      if (auto turned = turn(publishers_, [] {}); !turned) return turned;
    }
    return {};
  }

  Result<void> fetch_all() {
    std::vector<Subscriber> subscribers;
    for (std::uint32_t i = 0; i < settings_.connections; ++i) {
      auto client = subscriber_client(i);
      if (!client) return tl::unexpected(client.error());
      subscribers.emplace_back(std::move(*client), settings_, i, 1).client.start_traffic();
    }
    const std::uint32_t all = each() * settings_.connections;
    while (stats_.received < all) {
      if (!turn(subscribers, [this] { ++stats_.received; })) {
        stats_.lost += all - stats_.received;  // Silence: the rest does not come.
        break;
      }
    }
    for (Subscriber& subscriber : subscribers) {
      stats_.lost += subscriber.lost_count(publishers_);
      stats_.repeated += subscriber.repeated_count();
      if (auto flushed = subscriber.client.flush(); !flushed) return flushed;
    }
    return {};
  }

  // Waits for one of the ends, and reads what has come to any.
  template <class End, class Published>
  Result<void> turn(std::vector<End>& ends, Published published) {
    waits_.clear();
    for (End& end : ends) {
      if (auto flushed = end.client.flush(); !flushed) return flushed;
      waits_.push_back({end.client.descriptor(), POLLIN, 0});
      if (!end.client.outbox().empty()) waits_.back().events |= POLLOUT;
    }
    // At a rate there may be nothing under way for a moment.
    const int ready = ::poll(waits_.data(), waits_.size(), settings_.rate > 0 ? 1 : 1'000);
    const std::int64_t now_ns = monotonic_ns();
    if (ready > 0) heard_ns_ = now_ns;
    if (ready < 0 || now_ns - heard_ns_ > kSilence_ns) return failure("The broker is silent.");
    for (std::size_t i = 0; i < ends.size(); ++i) {
      // After a silent wait all are read: messages may have come together with a CONNACK.
      if (ready > 0 && (waits_[i].revents & POLLIN) == 0) continue;
      Result<ByteView> input = ends[i].client.read(scratch_);
      if (!input) return tl::unexpected(input.error());
      ByteView rest = *input;
      while (const auto frame = cut_frame(rest)) {
        const auto accepted = ends[i].accept(*frame);
        if (!accepted) return tl::unexpected(accepted.error());
        if (frame->type == PacketType::kPublish) published();
      }
      ends[i].client.keep(rest);
    }
    return look(1);
  }

  Result<void> look(std::uint32_t turns) {
    turns_ += turns;
    if (settings_.pid == 0 || turns_ % (kLookEvery / kWindow) != 0) return {};
    const Result<Memory> memory = memory_of(settings_.pid);
    if (!memory) return tl::unexpected(memory.error());
    rss_max_ = std::max(rss_max_, memory->rss_bytes);
    return {};
  }

  const Settings& settings_;
  std::vector<char> scratch_;
  std::vector<pollfd> waits_;
  std::vector<Publisher> publishers_;
  BacklogStats stats_;
  std::int64_t rss_max_ = 0;
  std::uint64_t turns_ = 0;
  std::int64_t heard_ns_ = monotonic_ns();  // When something came last.
};

}  // namespace

Result<BacklogStats> run_backlog(const Settings& settings) {
  if (settings.qos == 0 || settings.messages < settings.connections)
    return failure("backlog needs --qos 1 or 2, and --messages of at least --connections.");
  return Backlog(settings).run();
}

}  // namespace tandemq
