// The web console of the HTTP server over loopback, with and without TLS.
#include "admin/http/console_request.hpp"

#include "admin/http/console_files.hpp"
#include "admin/http/http_loop.hpp"
#include "admin/http/http_server.hpp"
#include "cli/setup/pair_certificate.hpp"
#include "tests/unit/outbound/blocking_http.hpp"

#include <future>
#include <latch>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include <doctest/doctest.h>
#include <openssl/bio.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>

using namespace tandemq;

namespace {

const tests::HttpHeaders kBrowser = {{"Accept", "text/html,*/*;q=0.8"}};
const tests::HttpHeaders kOperator = {{"Authorization", "Bearer operator"}};
const tests::HttpHeaders kViewer = {{"Authorization", "Bearer viewer"}};

// Every command, answering with what it was asked.
CommandHandlers console_echoes() {
  CommandHandlers handlers;
  for (const Command& command : commands()) {
    const std::string name(command.name);
    if (command.response == Command::Response::record) {
      handlers.records[name] = [](const Json& arguments) -> Result<Json> { return arguments; };
    } else {
      handlers.rows[name] = [](const Json& arguments) -> Result<RowSource> {
        return RowSource([arguments](std::vector<Json>& rows) {
          rows = {arguments};
          return false;
        });
      };
    }
  }
  return handlers;
}

// The codes and the tokens are the names of the roles.
ConsoleCallbacks::SessionResult enter(const std::string& word, const std::string&) {
  if (const auto role = parse_console_role(word))
    return ConsoleSession{word, "root", *role, 1'796'000'000'000};
  const auto why = word == "guess" ? ConsoleRefusal::Cause::paused : ConsoleRefusal::Cause::denied;
  return tl::unexpected(ConsoleRefusal{why, "No."});
}

std::shared_ptr<SSL_CTX> test_context() {
  static const auto made = make_pair_certificate(make_pair_ca().value(), {"localhost"});
  REQUIRE(made);
  std::shared_ptr<SSL_CTX> context(SSL_CTX_new(TLS_server_method()), SSL_CTX_free);
  const auto read = [](const std::string& pem, const auto& use) {
    const std::unique_ptr<BIO, decltype(&BIO_free)> bio(
        BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())), BIO_free);
    use(bio.get());
  };
  read(made->certificate, [&](BIO* bio) {
    X509* const certificate = PEM_read_bio_X509(bio, nullptr, nullptr, nullptr);
    REQUIRE(SSL_CTX_use_certificate(context.get(), certificate) == 1);
    X509_free(certificate);
  });
  read(made->key, [&](BIO* bio) {
    EVP_PKEY* const key = PEM_read_bio_PrivateKey(bio, nullptr, nullptr, nullptr);
    REQUIRE(SSL_CTX_use_PrivateKey(context.get(), key) == 1);
    EVP_PKEY_free(key);
  });
  return context;
}

class ConsoleServed {
 public:
  explicit ConsoleServed(CommandHandlers handlers = console_echoes(),
                         const std::string& host = "127.0.0.1",
                         std::shared_ptr<SSL_CTX> tls = nullptr)
      : server({host + ":0", 60s, "", std::move(tls)}) {
    REQUIRE(server.open().has_value());
    HttpServer::Callbacks callbacks{[] { return std::string("tandemq_term 7\n"); },
                                    [] { return Json::object(); },
                                    [] {
                                      return HealthReport{true, true, true, "primary", "It is."};
                                    }};
    callbacks.console = {enter, enter};
    callbacks.console.sign_on = [](const SignOnHeaders& headers, const std::string& address) {
      auto session = enter(headers.users.front(), address);
      if (session) session->sign_on_lifetime = 1s;
      return session;
    };
    callbacks.commands = std::move(handlers);
    callbacks.report = [this](AdminCall&& call) {
      const std::lock_guard lock(mutex_);
      calls_.push_back(std::move(call));
    };
    server.start(std::move(callbacks));
  }
  ~ConsoleServed() { server.stop(); }  // Before `calls_` goes, to which its threads write.
  [[nodiscard]] tests::BlockingHttp client() const { return {server.port()}; }
  [[nodiscard]] tests::HttpAnswer get(const char* path, const tests::HttpHeaders& headers) const {
    const auto answer = client().ask("GET", path, headers);
    REQUIRE((answer.is_complete || answer.status == 304));
    return answer;
  }
  [[nodiscard]] tests::HttpAnswer post(const char* path, const tests::HttpHeaders& headers,
                                       const std::string& body) const {
    const auto answer = client().ask("POST", path, headers, body);
    REQUIRE(answer.is_complete);
    return answer;
  }
  std::vector<AdminCall> calls() {
    server.stop();
    return calls_;
  }

  HttpServer server;

 private:
  std::mutex mutex_;
  std::vector<AdminCall> calls_;
};

std::string code_of(const tests::HttpAnswer& response) {
  const auto body = parse_json(response.body);
  REQUIRE(body);
  CHECK_FALSE(text_of(part_of(*body, "error"), "text").empty());
  return text_of(part_of(*body, "error"), "code");
}

}  // namespace

TEST_CASE("a browser gets the page and its files, others the text") {
  const ConsoleServed served;
  const auto page = served.get("/", kBrowser);
  CHECK(page.status == 200);
  CHECK(page.header("Content-Type") == "text/html; charset=utf-8");
  CHECK(page.header("Content-Security-Policy").starts_with("default-src 'none'; "));
  CHECK(page.header("X-Content-Type-Options") == "nosniff");
  CHECK(page.body == find_console_file("/")->bytes);
  CHECK(served.get("/", {}).body.starts_with("tandemq: /metrics "));
  for (const char* path : {"/console/app.js", "/console/style.css"}) {
    const auto file = served.get(path, {});
    CHECK(file.status == 200);
    CHECK(file.body == find_console_file(path)->bytes);
    CHECK(served.get(path, {{"If-None-Match", file.header("ETag")}}).status == 304);
  }
  CHECK(served.get("/console/secret", {}).status == 404);
}

TEST_CASE("the commands are listed with what a page needs to show them") {
  const ConsoleServed served;
  const auto list = parse_json(served.get("/v1/commands", {}).body);
  REQUIRE(list);
  CHECK(list->size() > 30);
  bool has_status = false;
  for (const Json& command : *list) {
    const Command* const known = find_command(text_of(command, "name"));
    REQUIRE(known != nullptr);
    CHECK(is_for_broker(*known));
    CHECK(known->group != Command::Group::internal);
    CHECK(known->effect != Command::Effect::grants_access);
    CHECK_FALSE((command["changes"].get<bool>() && text_of(command, "role") == "viewer"));
    CHECK(command["columns"].size() == known->columns.size());
    has_status = has_status || known->name == "status";
  }
  CHECK(has_status);
}

TEST_CASE("an operator may kick a client, and a viewer may only look") {
  ConsoleServed served;
  CHECK(served.post("/v1/clients/kick", kOperator, R"({"client":"a"})").body ==
        "{\"client\":\"a\"}\n");
  CHECK(served.client().ask("POST", "/v1/status", kViewer, "").status == 200);
  for (const char* path : {"/v1/clients/kick", "/v1/queue/peek", "/v1/retained/get"})
    CHECK(code_of(served.post(path, kViewer, R"({"client":"a"})")) == "forbidden");
  CHECK(code_of(served.post("/v1/console", kOperator, "{}")) == "forbidden");
  const std::vector<AdminCall> calls = served.calls();
  REQUIRE(calls.size() == 6);
  CHECK(calls[0].command == "clients kick");
  CHECK(calls[0].user == "root");
  CHECK(calls[0].console.starts_with("127.0.0.1:"));
  CHECK(calls[0].error.empty());
  CHECK_FALSE(calls[2].error.empty());
}

TEST_CASE("without a token there is no answer, and each error has its code") {
  const ConsoleServed served;
  const tests::HttpHeaders old = {{"Authorization", "Bearer old"}};
  const tests::HttpHeaders guess = {{"Authorization", "Bearer guess"}};
  CHECK(code_of(served.post("/v1/status", {}, "{}")) == "no_session");
  CHECK(served.post("/v1/status", old, "{}").status == 401);
  CHECK(served.post("/v1/status", guess, "{}").status == 429);
  CHECK(code_of(served.post("/v1/clients/dance", kOperator, "{}")) == "not_found");
  CHECK(code_of(served.post("/v1/clients/kick", kOperator, "{}")) == "bad_request");
  CHECK(code_of(served.get("/v1/status", kOperator)) == "method_not_allowed");
}

TEST_CASE("a code becomes a session") {
  const ConsoleServed served;
  const auto session = parse_json(served.post("/v1/login", {}, R"({"code":"viewer"})").body);
  REQUIRE(session);
  CHECK(json_text(*session) ==
        R"({"user":"root","role":"viewer","account":false,"expires_at":1796000000000})");
  CHECK(served.post("/v1/login", {}, R"({"code":"used"})").status == 401);
  CHECK(served.post("/v1/login", {}, "{}").status == 400);
}

TEST_CASE("the cookie needs its header and the console's own origin") {
  const ConsoleServed served;
  const std::string line =
      served.post("/v1/login", {}, R"({"code":"viewer"})").header("Set-Cookie");
  CHECK(line.starts_with("tandemq=viewer; Max-Age="));
  CHECK(line.ends_with("; Path=/; HttpOnly; SameSite=Strict"));
  const auto status = [&](tests::HttpHeaders headers) {
    headers.emplace("Cookie", "theme=dark; tandemq=viewer");
    return served.post("/v1/status", headers, "{}").status;
  };
  CHECK(status({{"X-Tandemq", "1"}}) == 200);
  CHECK(status({}) == 403);
  CHECK(status({{"X-Tandemq", "1"}, {"Origin", "http://127.0.0.1:1"}}) == 403);
  CHECK(status({{"X-Tandemq", "1"}, {"Sec-Fetch-Site", "same-site"}}) == 403);
  CHECK(status({{"X-Tandemq", "1"}, {"Host", "rebound.example"}}) == 403);
}

TEST_CASE("behind a proxy the page names its origin, which DNS rebinding must not explain") {
  const ConsoleServed served;
  const auto log_in = [&](const char* origin, const char* named, const char* site = "") {
    const tests::HttpHeaders headers = {
        {"Origin", origin}, {"X-Tandemq-Origin", named}, {"Sec-Fetch-Site", site}};
    return served.post("/v1/login", headers, R"({"code":"viewer"})");
  };
  for (const char* origin : {"https://mq.example", "http://192.0.2.7:8080", "http://[::1]"}) {
    const auto response = log_in(origin, origin);
    CHECK(response.status == 200);
    CHECK(response.header("Set-Cookie").ends_with("; Secure") ==
          std::string_view(origin).starts_with("https"));
    CHECK(log_in(origin, "").status == 403);
    CHECK(log_in(origin, origin, "same-site").status == 403);
  }
  for (const char* origin : {"http://rebound.example", "http://192.0.2.7.example:80", "null"})
    CHECK(log_in(origin, origin).status == 403);
}

TEST_CASE("merged streams are checked and reported one by one") {
  ConsoleServed served;
  const std::string lines = served
                                .post("/v1/streams", kViewer, R"([
      {"command":"watch","arguments":{"brief":true}},
      {"command":"topics follow","arguments":{"topic":"a"}},
      {"command":"watch","arguments":7}])")
                                .body;
  for (const char* part :
       {R"({"stream":0,"rows":[]})", R"({"stream":0,"rows":[{"brief":true}],"ended":true})",
        R"({"stream":1,"rows":[{"error":"'topics follow' needs the role)",
        R"({"stream":2,"rows":[{"error":)"})
    CHECK_MESSAGE(lines.find(part) != std::string::npos, lines);
  for (const char* body : {"{}", "[]", "[1]", R"([{"command":1}])", R"([{"command":"status"}])",
                           R"([{"command":"backup download"}])", R"([{"command":"alert test"}])"})
    CHECK(served.post("/v1/streams", kOperator, body).status == 400);
  CHECK(served.post("/v1/streams", {}, R"([{"command":"watch"}])").status == 401);
  const std::vector<AdminCall> calls = served.calls();
  REQUIRE(calls.size() == 6);
  CHECK(calls[3].command == "status");
  CHECK(calls[4].command == "backup download");
  CHECK(calls[5].command == "alert test");
  for (std::size_t i = 3; i < calls.size(); ++i) CHECK_FALSE(calls[i].error.empty());
}

TEST_CASE("the server names the author, and takes no path") {
  const ConsoleServed served;
  const tests::HttpHeaders admin = {{"Authorization", "Bearer admin"}};
  CHECK(served.post("/v1/admin/delete", admin, R"({"name":"x","author":"reload on a"})").body ==
        "{\"name\":\"x\",\"author\":\"root, console\"}\n");
  CHECK(served.post("/v1/store/info", admin, R"({"data_dir":"/etc"})").status == 403);
}

TEST_CASE("passwords reach neither the audit trail nor a handler that has no use for them") {
  ConsoleServed served;
  const auto echo = served.post("/v1/admin/add", {{"Authorization", "Bearer admin"}},
                                R"({"name":"x","new_password":"theirs","password":"mine"})");
  CHECK(echo.status == 200);
  CHECK(echo.body.find("mine") == std::string::npos);
  CHECK(json_text(served.calls().at(0).arguments) ==
        R"json({"name":"x","new_password":"(hidden)","author":"root, console"})json");
}

TEST_CASE("beyond loopback the console needs TLS, and all else but health a token") {
  const ConsoleServed served(console_echoes(), "0.0.0.0");
  for (const char* path : {"/health/live", "/health/ready", "/health/primary"})
    CHECK(served.get(path, {}).status == 200);
  for (const char* path : {"/", "/metrics", "/status"}) {
    const auto refusal = served.get(path, {});
    CHECK(refusal.status == 403);
    CHECK(refusal.body.find("admin.http_token_file") != std::string::npos);
  }
  CHECK(code_of(served.get("/", kBrowser)) == "forbidden");
  CHECK(served.post("/v1/status", kOperator, "{}").status == 403);
  CHECK(served.post("/v1/login", {}, R"({"code":"viewer"})").status == 403);
}

TEST_CASE("one port speaks TLS with browsers, and HTTP with machines") {
  const ConsoleServed served(console_echoes(), "0.0.0.0", test_context());
  const tests::BlockingHttp secure{served.server.port(), true};
  CHECK(secure.ask("GET", "/health/live").status == 200);
  CHECK(secure.ask("GET", "/metrics").status == 403);
  CHECK(secure.ask("GET", "/", kBrowser).body == find_console_file("/")->bytes);
  const std::string large(300'000, 'x');  // More than a record of TLS.
  const auto echo =
      secure.ask("POST", "/v1/publish", kOperator, R"({"topic":"t","payload":")" + large + "\"}");
  REQUIRE(echo.is_complete);
  CHECK(echo.body.size() > large.size());
  CHECK(served.get("/health/live", {}).status == 200);
  const auto moved = served.get("/", kBrowser);
  CHECK(moved.status == 308);
  CHECK(moved.header("Location").starts_with("https://127.0.0.1:"));
}

TEST_CASE("a stream lasts until its reader goes, and then its source is destroyed") {
  std::promise<void> destroyed;
  CommandHandlers handlers = console_echoes();
  handlers.rows["subscribe"] = [&](const Json&) -> Result<RowSource> {
    const auto guard = std::shared_ptr<void>(nullptr, [&](void*) { destroyed.set_value(); });
    return RowSource([guard](std::vector<Json>& rows) {
      rows.push_back(Json{{"n", 1}});
      return true;
    });
  };
  const ConsoleServed served(std::move(handlers), "127.0.0.1", test_context());
  const tests::BlockingHttp reader{served.server.port(), true, 4'000};
  const auto begun = reader.ask("POST", "/v1/subscribe", kOperator, R"({"filter":["#"]})");
  CHECK(begun.body.size() >= 1'000);
  CHECK(destroyed.get_future().wait_for(30s) == std::future_status::ready);
}

TEST_CASE("a valid login is refused unread if it is too long, or claims to be encoded") {
  ConsoleServed served;
  const std::string login = R"({"code":"viewer"})";
  const std::string longest = login + std::string(kSmallBodyMax - login.size(), ' ');
  CHECK(served.post("/v1/login", {}, longest + " ").status == 413);
  CHECK(served.post("/v1/login", {{"Content-Encoding", "gzip"}}, login).status == 415);
  CHECK(served.post("/v1/login", {{"Transfer-Encoding", "chunked"}}, login).status == 411);
  CHECK(served.post("/v1/login", {}, R"({"code":7})").status == 400);
  CHECK(served.post("/v1/login", {}, longest).status == 200);
  CHECK(served.calls().size() == 1);
}

TEST_CASE("a viewer may send less than an operator") {
  const ConsoleServed served;
  const std::string padded = "{}" + std::string(20'000, ' ');
  CHECK(served.post("/v1/status", kViewer, padded).status == 413);
  CHECK(served.post("/v1/status", kOperator, padded).status == 200);
}

TEST_CASE("refused logins take few lines of the audit trail, and a valid one always has its line") {
  ConsoleServed served;
  for (int i = 0; i < 40; ++i)
    CHECK(served.post("/v1/login", {}, R"({"code":"wrong"})").status == 401);
  CHECK(served.post("/v1/login", {}, R"({"code":"viewer"})").status == 200);
  const std::vector<AdminCall> calls = served.calls();
  REQUIRE(calls.size() > ConsoleLimits::kAuditLinesPerMinute);
  CHECK(calls.size() < 40);
  CHECK(calls.front().count == 1);
  CHECK(calls.back().error.empty());
}

TEST_CASE("a viewer with all its streams open locks out neither an operator nor a machine") {
  std::latch open(ConsoleLimits::kPerSession);
  std::latch released(1);
  CommandHandlers handlers = console_echoes();
  handlers.rows["watch"] = [&](const Json&) -> Result<RowSource> {
    return RowSource([&](std::vector<Json>&) {
      open.count_down();
      released.wait();
      return false;
    });
  };
  const ConsoleServed served(std::move(handlers));
  std::vector<std::thread> tabs;
  for (std::size_t i = 0; i < ConsoleLimits::kPerSession; ++i)
    tabs.emplace_back([&] { CHECK(served.post("/v1/watch", kViewer, "{}").status == 200); });
  open.wait();
  CHECK(code_of(served.post("/v1/clients/list", kViewer, "{}")) == "busy");
  CHECK(served.post("/v1/clients/list", kOperator, "{}").status == 200);
  CHECK(served.get("/health/live", {}).status == 200);
  released.count_down();
  for (std::thread& tab : tabs) tab.join();
}

TEST_CASE("machines do not wait while all workers of the console check logins") {
  std::latch waiting(HttpLoop::kWorkersPerQueue);
  std::latch released(1);
  HttpServer server({"127.0.0.1:0"});
  REQUIRE(server.open().has_value());
  HttpServer::Callbacks callbacks{[] { return std::string("tandemq_term 7\n"); }, nullptr, nullptr};
  callbacks.console = {[&](const std::string& code, const std::string& address) {
                         waiting.count_down();
                         released.wait();
                         return enter(code, address);
                       },
                       enter};
  callbacks.commands = console_echoes();
  server.start(std::move(callbacks));
  const tests::BlockingHttp client{server.port()};
  std::vector<std::thread> browsers;
  for (std::size_t i = 0; i < HttpLoop::kWorkersPerQueue; ++i)
    browsers.emplace_back(
        [&] { CHECK(client.ask("POST", "/v1/login", {}, R"({"code":"viewer"})").is_complete); });
  waiting.wait();
  CHECK(client.ask("GET", "/metrics").is_complete);
  released.count_down();
  for (std::thread& browser : browsers) browser.join();
}

TEST_CASE("a list that outlasts its sign-on ends with an error") {
  CommandHandlers handlers = console_echoes();
  handlers.rows["clients list"] = [](const Json&) -> Result<RowSource> {
    return RowSource([](std::vector<Json>&) { return true; });  // The list never ends.
  };
  const ConsoleServed served(std::move(handlers));
  const tests::HttpHeaders proxy = {{"X-Forwarded-User", "viewer"}, {"X-Tandemq", "1"}};
  const std::string body = served.post("/v1/clients/list", proxy, "{}").body;
  CHECK(body.ends_with("{\"error\":\"The list is incomplete, because the session has ended.\"}\n"));
}
