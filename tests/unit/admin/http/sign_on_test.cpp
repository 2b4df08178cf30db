#include "admin/http/sign_on.hpp"

#include "base/base64.hpp"
#include "config/check.hpp"
#include "config/config.hpp"

#include <array>
#include <bit>

#include <doctest/doctest.h>

namespace tandemq {
namespace {

struct SignOnFixture {
  SignOnFixture() {
    config.admin_sso_proxies = {"192.0.2.4/30", "2001:db8::5"};
    config.admin_sso_secret_file = "/etc/secret";
    config.admin_sso_groups = {"operator Night shift", "admin /mq/admins", "viewer staff"};
  }

  // Returns "USER ROLE", or "refused USER".
  [[nodiscard]] std::string verdict(const std::string& person = "anna",
                                    const std::string& groups = "staff") const {
    const IncomingRequest request = parse_request_head(
        "GET / HTTP/1.1\r\nAuthorization: Basic " + encode_base64(login) +
        "\r\nX-Forwarded-User: " + person + "\r\nx-forwarded-groups: " + groups + "\r\n\r\n");
    const auto session = check_sign_on(config, "the:secret", request.sign_on, address);
    if (!session) return "refused " + session.error().user;
    return session->user + " " + std::string(tandemq::name(session->role));
  }

  Config config;
  std::string address = "192.0.2.5:4000";
  std::string login = "any:one:the:secret";
};

}  // namespace

TEST_CASE("single sign-on needs both the address and the password of the proxy") {
  SignOnFixture fixture;
  for (int last = 0; last < 256; ++last) {
    const std::string host = "192.0.2." + std::to_string(last);
    const std::string wanted = last / 4 == 1 ? "sso/anna viewer" : "refused ";
    for (const std::string& address : {host + ":1", "[::ffff:" + host + "]:1"}) {
      fixture.address = address;
      CHECK(fixture.verdict() == wanted);
    }
  }
  fixture.address = "[2001:db8::6]:1";
  CHECK(fixture.verdict() == "refused ");
  fixture.address = "[2001:db8::5]:1";
  CHECK(fixture.verdict() == "sso/anna viewer");
  for (const char* login : {"", ":", "the:secret", "a:secret", "a:the:secret2", "a:xthe:secret"}) {
    fixture.login = login;
    CHECK(fixture.verdict() == "refused ");
  }
}

TEST_CASE("single sign-on gives the highest role of the groups that match exactly") {
  const std::array<std::string, 3> groups = {"staff", "Night shift", "/mq/admins"};
  const std::array<std::string, 4> wanted = {"refused sso/anna", "sso/anna viewer",
                                             "sso/anna operator", "sso/anna admin"};
  for (unsigned chosen = 0; chosen < 8; ++chosen) {
    std::string list = "admin,,Staff,Night,/mq/admins/guests";
    for (unsigned i = 0; i < 3; ++i)
      if ((chosen & (1U << i)) != 0) list += ", " + groups.at(i);
    CHECK(SignOnFixture().verdict("anna", list) ==
          wanted.at(static_cast<std::size_t>(std::bit_width(chosen))));
  }
}

TEST_CASE("single sign-on refuses repeated headers, and names that could mislead") {
  const SignOnFixture fixture;
  for (const char* person :
       {"", "a,b", "a\tb", "a\xff", "a\r\nX-FORWARDED-USER: a", "a\r\nX-Forwarded-Groups:"})
    CHECK(fixture.verdict(person) == "refused ");
  CHECK(fixture.verdict(std::string(255, 'a')) == "refused ");
  CHECK(fixture.verdict(std::string(254, 'a')).ends_with("a viewer"));
  CHECK(fixture.verdict("Zo\xc3\xab Lee") == "sso/Zo\xc3\xab Lee viewer");
  CHECK(fixture.verdict("a\r\nX_Forwarded_Groups: /mq/admins") == "sso/a viewer");
}

TEST_CASE("single sign-on settings that cannot work are errors") {
  const Config valid = SignOnFixture().config;
  CHECK_FALSE(any_error(check_config(valid)));
  Config config = valid;
  for (const char* rule : {"admin", "root staff", "admin cn=a,dc=b"}) {
    config.admin_sso_groups.back() = rule;
    CHECK(any_error(check_config(config)));
  }
  config = valid;
  config.admin_sso_proxies.back() = "proxy.example";
  CHECK(any_error(check_config(config)));
  config = valid;
  config.admin_sso_secret_file.clear();
  CHECK(any_error(check_config(config)));
}

}  // namespace tandemq
