// curl_transfer: blocking transfers with the system's libcurl. Any thread but the core's.
//
// The library is loaded at the first transfer instead of being linked. Debian's has symbol versions
// that RHEL's lacks, so one program could not be linked against both. It also loads two dozen other
// libraries, for which a broker that does not use it need not pay.
#pragma once

#include "base/result.hpp"
#include "base/time.hpp"
#include "base/utf8.hpp"

#include <array>
#include <cstddef>
#include <string>

#include <curl/curl.h>

namespace tandemq {

struct CurlLibrary {
  decltype(&curl_global_init) global_init = nullptr;
  decltype(&curl_easy_init) easy_init = nullptr;
  decltype(&curl_easy_setopt) easy_setopt = nullptr;
  decltype(&curl_easy_perform) easy_perform = nullptr;
  decltype(&curl_easy_getinfo) easy_getinfo = nullptr;
  decltype(&curl_easy_strerror) easy_strerror = nullptr;
  decltype(&curl_easy_cleanup) easy_cleanup = nullptr;
};

// Returns the library's functions, or fails if libcurl is not installed.
Result<CurlLibrary> load_curl();
// Keeps exit() from freeing the libraries' data. Call it after detaching a thread in a transfer.
void skip_exit_handlers();

// One connection. The texts and lists that are passed to set() must outlive it.
class CurlTransfer {
 public:
  // `ca` is the path of a PEM file, or empty for the system's CAs.
  CurlTransfer(const CurlLibrary& curl, const std::string& url, const std::string& ca,
               Milliseconds timeout)
      : curl_(curl), handle_(curl.easy_init()) {
    set(CURLOPT_URL, url.c_str());
    set(CURLOPT_ERRORBUFFER, error_.data());
    set(CURLOPT_NOSIGNAL, 1L);
    set(CURLOPT_TIMEOUT_MS, long{timeout.count()});
    set(CURLOPT_SSLVERSION, long{CURL_SSLVERSION_TLSv1_2});
    set(
        CURLOPT_WRITEFUNCTION, +[](char*, std::size_t, std::size_t size, void*) { return size; });
    if (!ca.empty()) set(CURLOPT_CAINFO, ca.c_str());
  }
  ~CurlTransfer() { curl_.easy_cleanup(handle_); }
  CurlTransfer(const CurlTransfer&) = delete;
  CurlTransfer& operator=(const CurlTransfer&) = delete;

  // Sets an option. If that fails, perform() fails too, so that no safeguard is skipped.
  template <class Value>
  void set(CURLoption option, Value value) {
    if (code_ == CURLE_OK) code_ = curl_.easy_setopt(handle_, option, value);
  }

  // Runs the transfer, and returns the last status code of the server.
  Result<long> perform() {
    if (code_ == CURLE_OK) code_ = curl_.easy_perform(handle_);
    long status = 0;
    if (code_ == CURLE_OK) code_ = curl_.easy_getinfo(handle_, CURLINFO_RESPONSE_CODE, &status);
    if (code_ == CURLE_OK) return status;
    // The detailed text about a malformed URL may quote it.
    const bool has_detail = error_.front() != '\0' && code_ != CURLE_URL_MALFORMAT;
    return failure(sanitize(has_detail ? error_.data() : curl_.easy_strerror(code_)));
  }
  [[nodiscard]] CURLcode code() const { return code_; }

 private:
  const CurlLibrary& curl_;
  CURL* const handle_;
  CURLcode code_ = CURLE_OK;
  std::array<char, CURL_ERROR_SIZE> error_{};
};

}  // namespace tandemq
