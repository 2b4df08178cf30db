#include "access/http_login.hpp"

#include <string>
#include <vector>

#include <doctest/doctest.h>

using namespace tandemq;

namespace {

const RemoteLogin kLogin{"ann", "secret", "c1", "192.0.2.7:50123", "mqtt://0.0.0.0:1883"};
constexpr Instant kBegin{1'700'000'000'000};

CheckResult answered(std::string_view body, int status = 200) {
  return parse_http_login_response(kLogin, status, body);
}

CheckResult yes() {
  return answered(R"({"result":"allow"})");
}

}  // namespace

TEST_CASE("the question is JSON, whatever the client has sent") {
  CHECK(http_login_request(kLogin) ==
        R"({"username":"ann","password":"secret","clientid":"c1","address":"192.0.2.7:50123",)"
        R"("listener":"mqtt://0.0.0.0:1883"})");
  RemoteLogin binary = kLogin;
  binary.password = "\xFF\"";
  CHECK(http_login_request(binary).find("\xEF\xBF\xBD\\\"") != std::string::npos);
}

TEST_CASE("allow lets the client in, as the user and with the roles of the answer") {
  CHECK(yes().granted);
  CHECK(yes().user == "ann");
  const CheckResult other = answered(R"({"result":"allow","user":"bob","roles":["a","b"]})");
  CHECK(other.user == "bob");
  CHECK(other.roles == std::vector<std::string>{"a", "b"});
}

TEST_CASE("deny refuses, and its reason is for the log") {
  const CheckResult no = answered(R"({"result":"deny","reason":"gone"})");
  CHECK_FALSE(no.granted);
  CHECK_FALSE(no.unavailable);
  CHECK(no.reason == "auth.http_url denies it: 'gone'");
}

TEST_CASE("whatever is neither allow nor deny lets nobody in, and is no wrong password") {
  const std::vector<CheckResult> all = {answered(R"({"result":"allow"})", 500),
                                        answered(R"({"result":"allow"})", 201),
                                        answered(""),
                                        answered("allow"),
                                        answered("[]"),
                                        answered("{}"),
                                        answered(R"({"result":true})"),
                                        answered(R"({"result":"ALLOW"})"),
                                        answered(R"({"result":"deny","result":"allow"})"),
                                        answered(R"({"result":"allow","user":""})"),
                                        answered(R"({"result":"allow","user":7})"),
                                        answered(R"({"result":"allow","roles":[1]})")};
  for (const CheckResult& result : all) {
    CHECK_FALSE(result.granted);
    CHECK(result.unavailable);
    CHECK(result.reason.starts_with("auth.http_url: "));
  }
}

TEST_CASE("an answer is remembered for the same login and no other one") {
  HttpLoginCache cache("key");
  const std::string key = cache.key_of(kLogin);
  CHECK(key.find("secret") == std::string::npos);
  cache.put(key, yes(), kBegin);
  REQUIRE(cache.find(key, kBegin + 59s) != nullptr);
  CHECK(cache.find(key, kBegin + 59s)->granted);
  RemoteLogin other_port = kLogin;
  other_port.address = "192.0.2.7:1";
  CHECK(cache.key_of(other_port) == key);
  for (const auto part : {&RemoteLogin::user_name, &RemoteLogin::password, &RemoteLogin::client_id,
                          &RemoteLogin::listener}) {
    RemoteLogin other = kLogin;
    other.*part += "x";
    CHECK(cache.key_of(other) != key);
  }
  RemoteLogin moved = kLogin;
  moved.user_name = "anns";
  moved.password = "ecret";
  CHECK(cache.key_of(moved) != key);
  CHECK(HttpLoginCache("another").key_of(kLogin) != key);
}

TEST_CASE("a yes is forgotten in time, a no sooner, no answer at once") {
  HttpLoginCache cache("key");
  cache.put("yes", yes(), kBegin);
  CHECK(cache.find("yes", kBegin + HttpLoginCache::kGrantLifetime) == nullptr);
  cache.put("no", answered(R"({"result":"deny"})"), kBegin);
  CHECK(cache.find("no", kBegin + 4s) != nullptr);
  CHECK(cache.find("no", kBegin + HttpLoginCache::kDenialLifetime) == nullptr);
  cache.put("none", answered("", 500), kBegin);
  CHECK(cache.find("none", kBegin) == nullptr);
}

TEST_CASE("the cache is bounded, the oldest answer goes") {
  HttpLoginCache cache("key");
  for (std::size_t i = 0; i <= HttpLoginCache::kEntriesMax; ++i)
    cache.put(std::to_string(i), yes(), kBegin);
  CHECK(cache.count() == HttpLoginCache::kEntriesMax);
  CHECK(cache.find("0", kBegin) == nullptr);
  CHECK(cache.find("1", kBegin) != nullptr);
}

TEST_CASE("a status decides only with auth.http_status_only, and a body that denies wins") {
  for (int status = 100; status < 600; ++status) {
    CAPTURE(status);
    const bool is_success = status / 100 == 2;
    const bool is_outage = (!is_success && status / 100 != 4) || status == 408 || status == 429;
    for (const char* const body : {"", "OK\n", "allow", "{}", R"({"Ok":true,"Error":""})"}) {
      const CheckResult result = parse_http_login_response(kLogin, status, body, true);
      CHECK(result.granted == is_success);
      CHECK(result.unavailable == is_outage);
      CHECK(answered(body, status).unavailable);
    }
    for (const char* const body :
         {"deny", "ignore", "wrong password", "result=deny", "false", R"({"Ok":false})",
          R"({"result":"ignore"})", R"({"error":"locked"})", R"({"ok":false,"result":"allow"})",
          R"({"result":"deny")", R"({"ok":false,"ok":true})"}) {
      const CheckResult result = parse_http_login_response(kLogin, status, body, true);
      CHECK_FALSE(result.granted);
      CHECK(result.unavailable == is_outage);
    }
    const CheckResult denial =
        parse_http_login_response(kLogin, status, R"({"result":"deny"})", true);
    CHECK_FALSE(denial.granted);
    CHECK_FALSE(denial.unavailable);
  }
}

TEST_CASE("a restriction that cannot be used refuses the login, and is no guess") {
  CHECK(answered(R"({"result":"deny","acl":7})").is_guess);
  for (const char* const member : {R"("acl":7)", R"("acl":null)", R"("expire_at":"soon")",
                                   R"("expire_at":-1)", R"("expire_at":1700000000000)"}) {
    const CheckResult result = answered(std::string(R"({"result":"allow",)") + member + "}");
    CHECK_FALSE(result.granted);
    CHECK_FALSE(result.unavailable);
    CHECK_FALSE(result.is_guess);
  }
}

TEST_CASE("a response is not cached beyond its expire_at") {
  CHECK(answered(R"({"result":"allow","expire_at":null})").granted);
  HttpLoginCache cache("key");
  cache.put("yes", answered(R"({"result":"allow","expire_at":1700000010})"), kBegin);
  CHECK(cache.find("yes", kBegin + 9s) != nullptr);
  CHECK(cache.find("yes", kBegin + 10s) == nullptr);
}
