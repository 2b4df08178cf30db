// BodyReader: a thread that reads messages back from the store, so that the core never waits for
// the disk.
// Owned by Runner; read() may be called by any thread, `answer` is called by the reader's.
#pragma once

#include "core/primary.hpp"
#include "os/worker_thread.hpp"
#include "store/bodies.hpp"

#include <functional>

namespace tandemq {

class BodyReader {
 public:
  BodyReader(const Store& store, std::function<void(BodiesRead)> on_read);

  void read(BodyRequest request);

 private:
  const Store& store_;
  std::function<void(BodiesRead)> on_read_;
  WorkerThread worker_;
};

}  // namespace tandemq
