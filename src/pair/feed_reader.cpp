#include "pair/feed_reader.hpp"

#include "os/thread_name.hpp"

#include <utility>

namespace tandemq {

FeedReader::FeedReader(const Store& store, std::function<void(FeedResponse)> on_response)
    : source_(store),
      on_response_(std::move(on_response)),
      worker_(1, [] { name_thread("feed-reader"); }) {}

void FeedReader::read(FeedRequest request) {
  const auto job = [this, request = std::move(request)] {
    if (auto response = source_.read(request)) on_response_(std::move(*response));
  };
  if (!worker_.run(job)) job();  // No thread can be started, so the core thread has to wait.
}

}  // namespace tandemq
