#include "pair/feed_reader.hpp"

#include "os/thread_name.hpp"

#include <utility>

namespace tandemq {

FeedReader::FeedReader(const Store& store, std::function<void(FeedResponse)> answer)
    : source_(store), answer_(std::move(answer)), worker_(1, [] { name_thread("feed-reader"); }) {}

void FeedReader::read(FeedRequest request) {
  const auto job = [this, asked = std::move(request)] {
    if (auto answer = source_.read(asked)) answer_(std::move(*answer));
  };
  if (!worker_.run(job)) job();  // No thread can be started, so the core thread has to wait.
}

}  // namespace tandemq
