#include "alert/alert_delivery.hpp"

#include "alert/alert_text.hpp"
#include "alert/webhook.hpp"
#include "base/excerpt.hpp"
#include "base/fmt.hpp"
#include "base/ip_address.hpp"
#include "base/result.hpp"
#include "base/text.hpp"
#include "base/utf8.hpp"
#include "base/version.hpp"

#include <array>
#include <cstddef>
#include <mutex>
#include <optional>
#include <string_view>
#include <type_traits>
#include <vector>

#include <curl/curl.h>
#include <dlfcn.h>

namespace tandemq {
namespace {

constexpr std::size_t kServerReplyMax = 160;  // Bytes.

struct CurlLibrary {
  decltype(&curl_global_init) global_init = nullptr;
  decltype(&curl_easy_init) easy_init = nullptr;
  decltype(&curl_easy_setopt) easy_setopt = nullptr;
  decltype(&curl_easy_perform) easy_perform = nullptr;
  decltype(&curl_easy_getinfo) easy_getinfo = nullptr;
  decltype(&curl_easy_strerror) easy_strerror = nullptr;
  decltype(&curl_easy_cleanup) easy_cleanup = nullptr;
};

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

// One connection. The texts and lists that are passed to set() must outlive it.
class CurlTransfer {
 public:
  CurlTransfer(const CurlLibrary& curl, const AlertConfig& config, const std::string& url)
      : curl_(curl), handle_(curl.easy_init()) {
    set(CURLOPT_URL, url.c_str());
    set(CURLOPT_ERRORBUFFER, error_.data());
    set(CURLOPT_NOSIGNAL, 1L);
    set(CURLOPT_TIMEOUT_MS, long{kAlertTimeout.count()});
    set(CURLOPT_SSLVERSION, long{CURL_SSLVERSION_TLSv1_2});
    set(
        CURLOPT_WRITEFUNCTION, +[](char*, std::size_t, std::size_t size, void*) { return size; });
    if (!config.ca.empty()) set(CURLOPT_CAINFO, config.ca.c_str());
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

// Returns a linked list that points into `texts`.
std::vector<curl_slist> curl_list(std::vector<std::string>& texts) {
  std::vector<curl_slist> list(texts.size());
  for (std::size_t i = 0; i < list.size(); ++i)
    list[i] = {texts[i].data(), i + 1 < list.size() ? &list[i + 1] : nullptr};
  return list;
}

// Posts the request, or makes a GET request if its body is empty. Follows no redirect, and reports
// no part of the response's body, which may repeat the URL.
AlertOutcome call_url(const CurlLibrary& curl, const AlertConfig& config, const std::string& url,
                      WebhookRequest request) {
  const std::string agent = fmt::format("tandemq/{}", kVersion);
  request.headers.emplace_back("Expect:");
  std::vector<curl_slist> headers = curl_list(request.headers);
  CurlTransfer transfer(curl, config, url);
  transfer.set(CURLOPT_USERAGENT, agent.c_str());
  if (is_loopback(parse_web_url(url).value_or(AlertServer()).address.host))
    transfer.set(CURLOPT_PROXY, "");
  if (!request.body.empty()) {
    transfer.set(CURLOPT_HTTPHEADER, headers.data());
    transfer.set(CURLOPT_POSTFIELDS, request.body.c_str());
  }
  const Result<long> status = transfer.perform();
  if (!status) return {false, status.error().text};
  if (*status / 100 == 2) return {true};
  return {false, fmt::format("the server responds with HTTP status {}", *status),
          *status / 100 == 4 && *status != 408 && *status != 429};
}

// libcurl calls these with an item size of 1.
std::size_t read_mail(char* buffer, std::size_t, std::size_t size, void* unsent) {
  std::string_view& rest = *static_cast<std::string_view*>(unsent);
  const std::size_t copied = rest.copy(buffer, size);
  rest.remove_prefix(copied);
  return copied;
}

std::size_t keep_refusal(char* reply, std::size_t, std::size_t size, void* refusal) {
  const std::string_view line = trim(std::string_view(reply, size));
  if (line.starts_with('4') || line.starts_with('5'))
    *static_cast<std::string*>(refusal) = excerpt(sanitize(line), kServerReplyMax);
  return size;
}

AlertOutcome send_mail(const CurlLibrary& curl, const AlertConfig& config,
                       const AlertMessage& message) {
  const auto server = parse_smtp_url(config.smtp);
  if (!server) return {false, "alert.smtp is not valid"};
  const std::string url = fmt::format("{}://{}", server->tls ? "smtps" : "smtp",
                                      format_host_port(server->address.host, server->address.port));
  std::vector<std::string> recipients = recipients_of(config);
  std::vector<curl_slist> list = curl_list(recipients);
  const std::string text = mail_text(config, message);
  std::string_view unsent = text;
  std::string refusal;

  CurlTransfer transfer(curl, config, url);
  transfer.set(CURLOPT_PROXY, "");
  transfer.set(CURLOPT_USE_SSL,
               long{requires_tls(config, *server) ? CURLUSESSL_ALL : CURLUSESSL_NONE});
  if (!config.smtp_user.empty()) {
    transfer.set(CURLOPT_USERNAME, config.smtp_user.c_str());
    transfer.set(CURLOPT_PASSWORD, config.smtp_password.c_str());
    // libcurl would prefer Kerberos, which Exchange offers, and fail without a ticket.
    transfer.set(CURLOPT_LOGIN_OPTIONS, "AUTH=PLAIN;AUTH=LOGIN;AUTH=CRAM-MD5");
  }
  transfer.set(CURLOPT_MAIL_FROM, config.from.c_str());
  transfer.set(CURLOPT_MAIL_RCPT, list.data());
  // One deleted mailbox must not keep an alert from the other recipients.
  transfer.set(CURLOPT_MAIL_RCPT_ALLLOWFAILS, 1L);
  transfer.set(CURLOPT_UPLOAD, 1L);
  transfer.set(CURLOPT_READFUNCTION, read_mail);
  transfer.set(CURLOPT_READDATA, &unsent);
  transfer.set(CURLOPT_HEADERFUNCTION, keep_refusal);
  transfer.set(CURLOPT_HEADERDATA, &refusal);
  const Result<long> sent = transfer.perform();
  if (sent && (refusal.empty() || recipients.size() == 1)) return {true};
  if (sent) return {true, "the server has refused one of the recipients: " + refusal};
  if (transfer.code() == CURLE_UNSUPPORTED_PROTOCOL || transfer.code() == CURLE_UNKNOWN_OPTION)
    return {false,
            "this libcurl cannot send mail; on RHEL, run 'dnf swap libcurl-minimal libcurl'"};
  return {false, sent.error().text + (refusal.empty() ? "" : "; the server says: " + refusal),
          refusal.starts_with('5')};
}

}  // namespace

AlertOutcome deliver_alert(AlertChannel channel, const AlertConfig& config,
                           const AlertMessage& message) {
  const Result<CurlLibrary> curl = load_curl();
  if (!curl) return {false, curl.error().text};
  if (channel == AlertChannel::mail) return send_mail(*curl, config, message);
  if (channel == AlertChannel::heartbeat) return call_url(*curl, config, config.heartbeat_url, {});
  return call_url(*curl, config, config.webhook, webhook_request(config.webhook, message));
}

}  // namespace tandemq
