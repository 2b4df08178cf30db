// name_thread: the name of the calling thread, as `top -H -p PID` and debuggers show it. The core
// thread keeps the name of the process.
#pragma once

#include <pthread.h>

namespace tandemq {

// At most 15 bytes; the kernel takes no longer name.
inline void name_thread(const char* name) {
  static_cast<void>(::pthread_setname_np(::pthread_self(), name));
}

}  // namespace tandemq
