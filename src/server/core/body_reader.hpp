// BodyReader: reads message bodies back from the store, so that the core thread does not wait for
// the disk. The reader's thread starts on demand. Owned by Runner. Any thread may call read().
#pragma once

#include "base/os/worker_pool.hpp"
#include "server/core/primary.hpp"
#include "storage/store/bodies.hpp"

#include <functional>

namespace tandemq {

class BodyReader {
 public:
  BodyReader(const Store& store, std::function<void(BodiesRead)> on_read);

  // Queues the request. The reader's thread passes the result to `on_read`. If no thread can be
  // started, the caller's thread does the work before read() returns.
  void read(BodyRequest request);

 private:
  const Store& store_;
  std::function<void(BodiesRead)> on_read_;
  WorkerPool worker_;  // Declared last, because its thread uses the members above.
};

}  // namespace tandemq
