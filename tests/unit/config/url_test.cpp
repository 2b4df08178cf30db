#include "config/url.hpp"

#include <string>

#include <doctest/doctest.h>

using namespace tandemq;

TEST_CASE("a URL is split into the parts from which it was made") {
  for (const std::string scheme : {"", "ws", "https"})
    for (const std::string authority : {"", "host", "host:1", "[::1]:80", "user:secret@host"})
      for (const std::string path : {"", "/", "/a/b#c", "/http://x"})
        for (const std::string query : {"", "?", "?ca=/a?b", "?proxy=http://p:1/"}) {
          const std::string text =
              scheme + (scheme.empty() ? "" : "://") + authority + path + query;
          CAPTURE(text);
          const UrlParts url = split_url(text);
          CHECK(std::string(url.scheme) == scheme);
          CHECK(std::string(url.authority) == authority);
          CHECK(std::string(url.path) == path);
          CHECK(std::string(url.query) == query);
        }
}

TEST_CASE("the server of a URL has the port of its scheme, unless the URL names another") {
  const auto server = [](const char* text) { return url_server(split_url(text), kMqttScheme); };
  CHECK(server("mqtt://host").value().address.port == 1883);
  CHECK(server("mqtts://[::1]").value().address.port == 8883);
  CHECK(server("mqtts://host:1/a").value().address.port == 1);
  CHECK(server("mqtts://host").value().tls);
  CHECK_FALSE(server("mqtt://host:8883").value().tls);
  for (const char* wrong :
       {"", "host:1", "://host", "mqttss://host", "http://host", "mqtt://", "mqtt://host:0",
        "mqtt://host:", "mqtt://host:65536", "mqtt://user@host"})
    CHECK_FALSE_MESSAGE(server(wrong).has_value(), wrong);
  CHECK_FALSE(url_server(split_url("http://host"), {"http"}).has_value());
}
