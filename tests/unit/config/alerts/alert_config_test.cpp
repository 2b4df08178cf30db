#include "config/alerts/alert_config.hpp"

#include "config/load.hpp"
#include "config/options/options.hpp"
#include "config/reload.hpp"
#include "server/shared_config/item_diff.hpp"

#include <string>

#include <doctest/doctest.h>

namespace tandemq {
namespace {

constexpr const char* kAddresses = "alert.from = mq@example.com\nalert.to = a@x.org, b@x.org\n";

LoadedConfig loaded_from(const std::string& text) {
  return make_config(parse_config_text(text, "f"), {});
}

std::string errors_of(const std::string& text) {
  return report_of(loaded_from(text).findings);
}

bool uses_tls(const std::string& url, const std::string& mode) {
  AlertConfig config;
  config.smtp_tls = mode;
  return requires_tls(config, parse_smtp_url(url).value());
}

}  // namespace

TEST_CASE("the server of an alert URL has neither its login nor its path") {
  const auto server = parse_web_url("https://anna:secret@[2001:db8::1]/hooks/a@b?key=1");
  REQUIRE(server);
  CHECK(server->address.host == "2001:db8::1");
  CHECK(server->address.port == 443);
  for (const char* url : {"file:///etc/passwd", "https://", "http://h:0", "http://h/a b",
                          "http://h/\r\nX: y", "http://a@b@c/", "chat.example.com"})
    CHECK_FALSE_MESSAGE(parse_web_url(url).has_value(), url);
}

TEST_CASE("mail needs TLS beyond loopback, unless that is switched off") {
  CHECK(uses_tls("smtp://mail.example.com", "auto"));
  CHECK_FALSE(uses_tls("smtp://127.0.0.1:25", "auto"));
  CHECK(uses_tls("smtp://127.0.0.1:25", "required"));
  CHECK_FALSE(uses_tls("smtp://mail.example.com", "off"));
  CHECK(uses_tls("smtps://mail.example.com", "off"));
}

TEST_CASE("incomplete or unsafe settings for mail are refused") {
  const std::string mail = std::string(kAddresses) + "alert.smtp = smtp://mail.example.com\n";
  CHECK(errors_of(mail + "alert.smtp_user = mq\n").empty());
  CHECK(errors_of(mail + "alert.smtp_user = mq\nalert.smtp_tls = off\n")
            .starts_with("error: alert.smtp_tls = 'off' would send the password unencrypted"));
  CHECK(errors_of("alert.smtp = smtp://h\n").starts_with("error: alert.smtp needs alert.from"));
  CHECK(errors_of("alert.to = a@x.org <b@x.org>\n").starts_with("error: alert.to has '<b@x.org>'"));
}

TEST_CASE("a secret setting appears in no value, diff or error") {
  for (const std::string key : {"alert.webhook", "alert.heartbeat_url", "alert.smtp_password"}) {
    const Config before = loaded_from(key + " = https://h/s3cret-1\n").config;
    const Config after = loaded_from(key + " = https://h/s3cret-2\n").config;
    CHECK(value_of(before, *find_option(key)) == kHiddenValue);
    const auto changes = compare(before, after);
    REQUIRE(changes.size() == 1);
    CHECK(describe_change(changes[0]) == key + ": '(hidden)' to '(hidden)', in effect");
    CHECK(diff_of(key, make_content(""), make_content("s3cret")).summary ==
          key + ": '' to '(hidden)'");
    CHECK(is_secret(key, nullptr));
  }
  for (const char* line : {"alert.webhook = h/s3cret\n", "alert.smtp = smtp://u:s3cret@h\n"}) {
    CHECK_FALSE(errors_of(line).empty());
    CHECK(errors_of(line).find("s3cret") == std::string::npos);
  }
}

}  // namespace tandemq
