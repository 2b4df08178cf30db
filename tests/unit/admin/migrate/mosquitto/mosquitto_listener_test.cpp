#include "admin/migrate/mosquitto/mosquitto_listener.hpp"

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

#include <doctest/doctest.h>

using namespace tandemq;

namespace {

using Lines = std::vector<std::string>;

// The listeners that Mosquitto opens if its configuration names no listener.
const Lines kLocalOnly = {"mqtt://127.0.0.1:1883?auth.anonymous=true",
                          "mqtt://[::1]:1883?auth.anonymous=true"};

MosquittoConf translated(const std::string& text) {
  return translate_mosquitto_conf({{"m.conf", text, ""}});
}

// The values of `listener`.
Lines urls_of(const std::string& text) {
  constexpr std::string_view kKey = "listener = ";
  Lines urls;
  for (const std::string& line : translated(text).lines)
    if (line.starts_with(kKey)) urls.push_back(line.substr(kKey.size()));
  return urls;
}

std::string refusal_of(const std::string& options) {
  const MosquittoConf conf = translated("listener 8883 127.0.0.1\n" + options);
  const auto note = std::ranges::find_if(conf.notes, [](const MosquittoNote& candidate) {
    return candidate.text.starts_with(
        "m.conf:1: listener: the listener on port 8883 is left out: ");
  });
  return note == conf.notes.end() ? "none" : note->text;
}

}  // namespace

TEST_CASE("listeners keep their addresses") {
  CHECK(urls_of("") == kLocalOnly);
  CHECK(urls_of("listener 1883\n") == Lines{"mqtt://0.0.0.0:1883", "mqtt://[::]:1883"});
  CHECK(urls_of("listener 1883\nsocket_domain ipv4\n") == Lines{"mqtt://0.0.0.0:1883"});
  CHECK(urls_of("listener 1883\nsocket_domain ipv6\n") == Lines{"mqtt://[::]:1883"});
  CHECK(urls_of("listener 1884 ::1\nlistener 1885 broker.example\n") ==
        Lines{"mqtt://[::1]:1884", "mqtt://broker.example:1885"});
  CHECK(urls_of("port 1999\nbind_address 10.0.0.1\nlistener 1 10.0.0.2\n") ==
        Lines{"mqtt://10.0.0.1:1999", "mqtt://10.0.0.2:1"});
  CHECK(urls_of("listener 9001\nprotocol websockets\nlistener 1883 ::1\nprotocol mqtt\n") ==
        Lines{"ws://0.0.0.0:9001/*", "ws://[::]:9001/*", "mqtt://[::1]:1883"});
  CHECK(urls_of("listener 0 /run/m.sock\nlistener 0 m.sock\n") ==
        Lines{"unix:///run/m.sock?mode=0770", "unix:///m.sock?mode=0770"});
}

TEST_CASE("an option before any listener can open port 1883 on all addresses") {
  CHECK(urls_of("max_connections 100\n") ==
        Lines{"mqtt://0.0.0.0:1883?max_connections=100&auth.anonymous=true",
              "mqtt://[::]:1883?max_connections=100&auth.anonymous=true"});
  CHECK(urls_of("max_connections -1\nmaximum_qos 2\n") == kLocalOnly);
  CHECK(urls_of("cafile c\nlistener 1 ::1\n").size() == 3);
}

TEST_CASE("topic aliases that the file asks for are kept in each direction") {
  CHECK(urls_of("listener 1 ::1\nmax_topic_alias 20\nmax_topic_alias_broker 0\n"
                "listener 2 ::1\nmax_topic_alias_broker 5\n") ==
        Lines{"mqtt://[::1]:1?max_topic_alias=20&offer_topic_aliases=true",
              "mqtt://[::1]:2?send_topic_aliases=5"});
}

TEST_CASE("set_tcp_nodelay separates the packets of TCP listeners") {
  CHECK(urls_of("listener 1 ::1\nlistener 2 ::1\nset_tcp_nodelay true\n") ==
        Lines{"mqtt://[::1]:1?separate_packets=true", "mqtt://[::1]:2?separate_packets=true"});
  CHECK(urls_of("set_tcp_nodelay false\nlistener 1 ::1\n") == Lines{"mqtt://[::1]:1"});
  CHECK(urls_of("set_tcp_nodelay true\nlistener 1 ::1\nprotocol websockets\n") ==
        urls_of("listener 1 ::1\nprotocol websockets\n"));
}

TEST_CASE("limits and what else is about one listener stay with it") {
  CHECK(urls_of("listener 1 ::1\nmax_connections 10\nmax_qos 1\nmax_topic_alias 0\n"
                "listener 2 ::1\nmount_point kitchen/\naccept_protocol_versions 4, 5\n"
                "listener 3 ::1\nprotocol websockets\nwebsockets_origin http://a\n"
                "websockets_origin http://b\nenable_proxy_protocol 2\n") ==
        Lines{"mqtt://[::1]:1?max_connections=10&max_qos=1&max_topic_alias=0",
              "mqtt://[::1]:2?mount_point=kitchen/&versions=3.1.1%2C5",
              "ws://[::1]:3/*?proxy=127.0.0.1&origin=http://a%2Chttp://b"});
}

TEST_CASE("TLS comes over with certificates and shared keys") {
  const std::string tls =
      "listener 8883 ::1\ncertfile c\nkeyfile k\ncafile a\ntls_version tlsv1.2\n";
  CHECK(urls_of(tls) == Lines{"mqtts://[::1]:8883?cert=c&key=k"});
  CHECK(urls_of(tls + "require_certificate true\ncrlfile r\n") ==
        Lines{"mqtts://[::1]:8883?cert=c&key=k&client_cert=required&ca=a&user_from=none&crl=r"});
  CHECK(urls_of(tls + "require_certificate true\nuse_identity_as_username true\n") ==
        Lines{"mqtts://[::1]:8883?cert=c&key=k&client_cert=required&ca=a&user_from=cn"});
  CHECK(urls_of(tls + "require_certificate true\nuse_subject_as_username true\n") ==
        Lines{"mqtts://[::1]:8883?cert=c&key=k&client_cert=required&ca=a&user_from=subject"});
  CHECK(urls_of("listener 1 ::1\npsk_hint h\npsk_file p\ntls_version tlsv1.3\nciphers X\n"
                "ciphers_tls1.3 TLS_Y\n") ==
        Lines{"mqtts://[::1]:1?psk=p&psk_hint=h&user_from=none&min_version=1.3&ciphers=X:TLS_Y"});
  CHECK(urls_of("listener 1 ::1\npsk_hint h\npsk_file p\nuse_identity_as_username true\n") ==
        Lines{"mqtts://[::1]:1?psk=p&psk_hint=h"});
  CHECK(urls_of("listener 1 ::1\nprotocol websockets\ncertfile c\nkeyfile k\n") ==
        Lines{"wss://[::1]:1/*?cert=c&key=k"});
}

TEST_CASE("a listener is left out if what protects it is not there") {
  for (const char* options :
       {"protocol http_api\n", "certfile c\n", "require_certificate true\n", "psk_hint h\n",
        "certfile c\nkeyfile k\nuse_identity_as_username true\n",
        "certfile c\nkeyfile k\nrequire_certificate true\n",
        "certfile c\nkeyfile k\ntls_engine e\n", "accept_protocol_versions 9\n",
        "enable_proxy_protocol 2\nproxy_protocol_v2_require_tls true\n"})
    CHECK_MESSAGE(refusal_of(options) != "none", options);
  CHECK(refusal_of("protocol mqtt\n") == "none");
  CHECK(urls_of("listener 1\nbind_interface eth1\n").empty());
  CHECK(urls_of("listener 1 0.0.0.0\nbind_interface eth1\n").empty());
  const MosquittoConf none = translated("listener 0\n");
  CHECK(none.lines.front() == "auth.anonymous = false");  // Also on the default listener.
}

TEST_CASE("an unknown option closes its listener, or all listeners if it stands above them") {
  CHECK(urls_of("listener 1 ::1\ncolour red\nlistener 2 ::1\n") == Lines{"mqtt://[::1]:2"});
  CHECK(urls_of("colour red\nlistener 1 ::1\n").empty());
  CHECK(refusal_of("colour red\n").find("unknown option 'colour'") != std::string::npos);
}

TEST_CASE("a comment after a value does not change the listener") {
  CHECK(urls_of("listener 1 # web\nsocket_domain ipv6 # a\nprotocol websockets # b\n"
                "max_connections 10 # c\nmax_qos 1 # d\n") ==
        Lines{"ws://[::]:1/*?max_connections=10&max_qos=1"});
  CHECK(urls_of("port 1 # old\nbind_address ::1\n") == Lines{"mqtt://[::1]:1"});
  for (const std::string yes : {"true # each its own", "1"})
    CHECK(urls_of("per_listener_settings " + yes +
                  "\nlistener 1 ::1\nlistener 2 ::1\nallow_anonymous true\n") ==
          Lines{"mqtt://[::1]:1?auth.anonymous=false", "mqtt://[::1]:2?auth.anonymous=true"});
}

TEST_CASE("an origin that no browser sends admits no page, and the listener stays") {
  const std::string ws = "listener 1 ::1\nprotocol websockets\nwebsockets_origin example.org\n";
  CHECK(urls_of(ws) == Lines{"ws://[::1]:1/*?origin=https://none.invalid"});
  CHECK(urls_of(ws + "websockets_origin http://a\nwebsockets_origin http://b,http://c\n") ==
        Lines{"ws://[::1]:1/*?origin=http://a"});
  CHECK(report_of(translated(ws)).find("m.conf:3: websockets_origin: 'example.org' is left out") !=
        std::string::npos);
  CHECK(urls_of("listener 1 ::1\nwebsockets_origin http://a\n") == Lines{"mqtt://[::1]:1"});
}

TEST_CASE("pages of every site get in without a password only where Mosquitto lets them") {
  const std::string ws = "listener 1 ::1\nprotocol websockets\n";
  CHECK(urls_of(ws + "allow_anonymous true\n") ==
        Lines{"ws://[::1]:1/*?origin=*&auth.anonymous=true"});
  CHECK(urls_of(ws + "certfile c\nkeyfile k\ncafile a\nrequire_certificate true\n")
            .at(0)
            .ends_with("origin=*"));
  CHECK(urls_of(ws + "websockets_origin *\n") ==
        Lines{"ws://[::1]:1/*?origin=https://none.invalid"});
}

TEST_CASE("the report says how to renew each copied file that expires") {
  const std::string text =
      "listener 1 ::\ncertfile c\nkeyfile k\ncafile a\nrequire_certificate true\ncrlfile r\n";
  const std::string report =
      report_of(translate_mosquitto_conf({{"m", text, ""}}, {.files = "/new"}));
  for (const char* part : {"'tandemqctl tls set c k --port=1'", "certbot", "list to /new.crl"})
    CHECK_MESSAGE(report.find(part) != std::string::npos, part);
  CHECK(report_of(translated(text)).find("EXPIRES") == std::string::npos);  // No copies.
}

TEST_CASE("behind a proxy the certificate names the user, and is the only way in") {
  const std::string proxy = "enable_proxy_protocol 2\nuse_identity_as_username true\n";
  CHECK(
      urls_of("allow_anonymous true\nlistener 1 ::1\npassword_file p\n" + proxy +
              "require_certificate true\nproxy_protocol_v2_require_tls true\nlistener 2 ::1\n") ==
      Lines{"mqtt://[::1]:1?proxy_user=cn&proxy=127.0.0.1&auth.password_file=&auth.anonymous=false",
            "mqtt://[::1]:2?auth.password_file=p&auth.anonymous=true"});
  CHECK(urls_of("listener 1 ::1\n" + proxy) == Lines{"mqtt://[::1]:1?proxy=127.0.0.1"});
  CHECK(refusal_of("enable_proxy_protocol 2\nrequire_certificate true\n") != "none");
}
