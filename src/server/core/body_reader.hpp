// BodyReader: a thread that reads message bodies back from the store, so that the core thread never
// waits for the disk. Owned by Runner. Any thread may call read().
#pragma once

#include "base/os/worker_thread.hpp"
#include "server/core/primary.hpp"
#include "storage/store/bodies.hpp"

#include <functional>

namespace tandemq {

class BodyReader {
 public:
  BodyReader(const Store& store, std::function<void(BodiesRead)> on_read);

  // Queues the request. The reader's thread passes the result to `on_read`.
  void read(BodyRequest request);

 private:
  const Store& store_;
  std::function<void(BodiesRead)> on_read_;
  WorkerThread worker_;
};

}  // namespace tandemq
