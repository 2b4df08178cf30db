// http_login: the login request that is sent to auth.http_url, and its responses:
//   {"username":…,"password":…,"clientid":…,"address":"192.0.2.7:50123","listener":"mqtt://…"}
//   200 {"result":"allow","user":…,"roles":[…]}     user and roles may be missing
//   200 {"result":"deny","reason":…}                reason may be missing; it is for the log. Any
//   other answer means that the login could not be checked.
// HttpLoginCache: caches responses under a keyed hash of the request, so no password is stored. An
// "allow" is cached for a minute, a "deny" only briefly.
// Pure: the caller supplies the time and the key. Owned by one thread.
#pragma once

#include "access/access.hpp"
#include "base/time.hpp"

#include <cstddef>
#include <list>
#include <map>
#include <string>
#include <string_view>
#include <utility>

namespace tandemq {

std::string http_login_request(const RemoteLogin& login);  // JSON.
CheckResult parse_http_login_response(const RemoteLogin& login, int status, std::string_view body);
// The same when there is no answer; `reason` is a clause.
CheckResult http_login_unavailable(const std::string& reason);

class HttpLoginCache {
 public:
  static constexpr std::size_t kEntriesMax = 10'000;
  static constexpr Seconds kGrantLifetime = 60s;
  static constexpr Seconds kDenialLifetime = 5s;

  explicit HttpLoginCache(std::string key) : secret_(std::move(key)) {}  // The key is random.

  // The cache key covers everything but the client's port, which changes with each connection.
  [[nodiscard]] std::string key_of(const RemoteLogin& login) const;
  [[nodiscard]] const CheckResult* find(const std::string& key, Instant now);  // Null: ask.
  void put(const std::string& key, const CheckResult& result, Instant now);
  [[nodiscard]] std::size_t count() const { return entries_.size(); }

 private:
  struct Entry {
    CheckResult result;
    Instant until;
    std::list<std::string>::iterator place;
  };

  const std::string secret_;
  std::map<std::string, Entry, std::less<>> entries_;
  std::list<std::string> by_age_;
};

}  // namespace tandemq
