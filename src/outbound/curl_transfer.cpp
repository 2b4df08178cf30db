#include "outbound/curl_transfer.hpp"

#include <cstdio>
#include <cstdlib>
#include <mutex>
#include <optional>
#include <type_traits>

#include <dlfcn.h>

namespace tandemq {

// Tries again after a failure, so that installing the library needs no restart.
Result<CurlLibrary> load_curl() {
  static std::mutex mutex;
  static std::optional<CurlLibrary> loaded;
  const std::lock_guard lock(mutex);
  if (loaded) return *loaded;
  void* const library = ::dlopen("libcurl.so.4", RTLD_NOW | RTLD_LOCAL);
  if (library == nullptr) return failure("libcurl must be installed: {}", ::dlerror());
  const auto find = [library](auto& function, const char* name) {
    function =
        reinterpret_cast<std::remove_reference_t<decltype(function)>>(::dlsym(library, name));
    return function != nullptr;
  };
  CurlLibrary curl;
  const bool is_complete =
      find(curl.global_init, "curl_global_init") && find(curl.easy_init, "curl_easy_init") &&
      find(curl.easy_setopt, "curl_easy_setopt") && find(curl.easy_perform, "curl_easy_perform") &&
      find(curl.easy_getinfo, "curl_easy_getinfo") &&
      find(curl.easy_strerror, "curl_easy_strerror") &&
      find(curl.easy_cleanup, "curl_easy_cleanup");
  if (!is_complete || curl.global_init(CURL_GLOBAL_DEFAULT) != CURLE_OK)
    return failure("libcurl cannot be initialized");
  return *(loaded = curl);
}

// Exit handlers run in the reverse order of their registration, so this one is the first.
void skip_exit_handlers() {
  const auto exit_now = [](int status, void*) {
    std::fflush(nullptr);
    std::_Exit(status);
  };
  static_cast<void>(::on_exit(exit_now, nullptr));
}

}  // namespace tandemq
