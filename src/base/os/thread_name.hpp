// Names threads for `top -H -p PID` and debuggers. The core thread keeps the name of the process.
#pragma once

#include <pthread.h>

namespace tandemq {

// Names the calling thread. Has no effect if `name` is longer than the kernel's limit of 15 bytes.
inline void name_thread(const char* name) {
  static_cast<void>(::pthread_setname_np(::pthread_self(), name));
}

}  // namespace tandemq
