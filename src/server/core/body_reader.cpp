#include "server/core/body_reader.hpp"

#include "base/os/thread_name.hpp"

#include <utility>

namespace tandemq {

BodyReader::BodyReader(const Store& store, std::function<void(BodiesRead)> on_read)
    : store_(store), on_read_(std::move(on_read)), worker_(1, [] { name_thread("body-reader"); }) {}

void BodyReader::read(BodyRequest request) {
  const auto job = [this, queued = std::move(request)] {
    on_read_(read_bodies(store_, queued.ids, queued.number));
  };
  if (!worker_.run(job)) job();
}

}  // namespace tandemq
