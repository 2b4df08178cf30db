#include "admin/migrate/mosquitto/mosquitto_bridges.hpp"

#include "admin/migrate/mosquitto/mosquitto_conf.hpp"

#include <algorithm>
#include <string>
#include <string_view>

#include <doctest/doctest.h>

using namespace tandemq;

namespace {

MosquittoConf translated(const std::string& text) {
  MosquittoTarget target;
  target.host = "host";
  return translate_mosquitto_conf({{"m.conf", text, ""}}, target);
}

bool has_note(const MosquittoConf& conf, std::string_view begin, std::string_view part) {
  return std::ranges::any_of(conf.notes, [&](const MosquittoNote& note) {
    return note.text.starts_with(begin) && note.text.find(part) != std::string::npos;
  });
}

// Returns the bridge file for a bridge with these options; empty: the bridge is left out.
std::string file_with(const std::string& options, const std::string& address = "b") {
  const MosquittoConf conf =
      translated("connection o\naddress " + address + "\ntopic t\n" + options + "\n");
  return conf.bridge_sessions.empty() ? "" : conf.files.back().text;
}

bool gives(const std::string& options, const std::string& line) {
  return file_with(options).find("\n" + line + "\n") != std::string::npos;
}

bool lacks(const std::string& options, const std::string& key) {
  const std::string file = file_with(options);
  return !file.empty() && file.find("\n" + key + " =") == std::string::npos;
}

bool says(const std::string& options, std::string_view part) {
  return has_note(translated("connection o\naddress b\ntopic t\n" + options + "\n"), "", part);
}

}  // namespace

TEST_CASE("a bridge comes over, with its secrets in files of their own") {
  const MosquittoConf conf = translated(
      "connection office\naddress 10.0.0.1 b:8883\ntopic a both\ntopic # in 1 x/ y/\n"
      "remote_username u\nremote_password hush\nstart_type lazy\nbridge_tcp_keepalive 3 3 3\n");
  REQUIRE(conf.files.size() == 2);
  CHECK(conf.files[0].text == "hush\n");
  CHECK(conf.files[0].is_secret);
  CHECK(
      conf.files[1].text ==
      "[office]\naddress = mqtt://10.0.0.1:1883\naddress = mqtt://b:8883\nclient_id = host.office\n"
      "user = u\npassword_file = " +
          conf.files[0].path +
          "\nresume = true\nqueue.qos0 = true\n"
          "state_topic = $SYS/broker/connection/host.office/state\ntopic = # in 1 x/ y/\ntopic = a "
          "both 0\n");
  CHECK(std::ranges::count(conf.lines, "bridge.file = " + conf.files[1].path) == 1);
  CHECK(conf.bridge_sessions.at("local.host.office") == "office");
  CHECK(has_note(conf, "m.conf:7: start_type", "bridge pause"));
  CHECK(report_of(conf).find("hush") == std::string::npos);
}

TEST_CASE("a bridge that cannot come over is named with the reason") {
  const MosquittoConf conf = translated("connection office\naddress b\ntopic #\nbridge_psk hush\n");
  CHECK(conf.files.empty());
  CHECK(has_note(conf, "m.conf:1: connection", "use certificates"));
  CHECK(has_note(translated("connection o\naddress b\n"), "m.conf:1: connection",
                 "no line with topic"));
}

TEST_CASE("a bridge that has TLS in Mosquitto has TLS here") {
  CHECK(gives("bridge_tls_use_os_certs true", "address = mqtts://b:1883"));
  CHECK(gives("bridge_tls_use_os_certs 1 # cloud", "address = mqtts://b:1883"));
  CHECK(gives("bridge_tls_use_os_certs false\nbridge_alpn mqtt", "address = mqtt://b:1883"));
  CHECK(gives("bridge_cafile /a\nbridge_certfile /c\nbridge_keyfile /k\nbridge_alpn x-mqtt",
              "address = mqtts://b:1883?ca=/a&cert=/c&key=/k&alpn=x-mqtt"));
  CHECK(says("bridge_cafile /a\nbridge_tls_use_os_certs true", "trusts only"));
  CHECK(says("bridge_certfile /c\nbridge_keyfile /k", "Mosquitto did not"));
  CHECK(says("bridge_tls_version tlsv1.3", "lowest version"));
  CHECK_FALSE(says("bridge_tls_version tlsv1.2\nbridge_insecure 0", "of the other site must"));
}

TEST_CASE("a bridge trusts the authorities of both bridge_cafile and bridge_capath") {
  MosquittoTarget target;
  target.read = [](const std::string& path) -> Result<std::string> { return path + "\n"; };
  const MosquittoConf conf = translate_mosquitto_conf(
      {{"m.conf", "connection o\naddress b\ntopic t\nbridge_cafile f\nbridge_capath d\n", ""}},
      target);
  CHECK(conf.files.at(0).text == "d\nf\n");
}

TEST_CASE("a bridge is left out if an option may protect it and is not translated") {
  for (const char* options : {"bridge_use_quic true", "colour red", "bridge_require_ocsp true",
                              "listener 1\nbridge_use_quic true"}) {
    CHECK_MESSAGE(file_with(options).empty(), options);
    CHECK_MESSAGE(says(options, "this bridge is left out"), options);
  }
  CHECK_FALSE(file_with("bridge_require_ocsp false\nlistener 1\ncolour red").empty());
}

TEST_CASE("a bridge that collides with an earlier one does not spoil the file") {
  const MosquittoConf conf =
      translated("connection a/b\naddress x\ntopic t\nconnection a_b\naddress y\ntopic t\n");
  CHECK(conf.bridge_sessions.size() == 1);
  CHECK(has_note(conf, "m.conf:4: connection", "left out"));
}

TEST_CASE("addresses and topics are read as Mosquitto reads them") {
  CHECK(file_with("", "b:1 # c:2") == file_with("", "b:1"));
  CHECK(file_with("", "2001:db8::7:8883").find("//[2001:db8::7]:8883\n") != std::string::npos);
  CHECK(gives("topic # OUT 1 # all of it", "topic = # out 1"));
  CHECK(gives("topic a In # QoS 2 is too slow", "topic = a in 0"));
  CHECK(gives("topic a both 2 x/ #y/", "topic = a both 2 x/ \"\""));
  CHECK(gives("topic a in 1 x/ y/ ignored", "topic = a in 1 x/ y/"));
  CHECK(gives("topic \"hall 1/#\" in 1", "topic = \"hall 1/#\" in 1"));
  CHECK(gives("topic \"\" in 1 x demand", "topic = \"\" in 1 x \"demand\""));
  CHECK(gives("topic a out 1 \"\" \"\"\ntopic a out 1 \"\" y/",
              "topic = a out 1 \"\" y/\ntopic = t out 0\ntopic = a out 1"));
  CHECK(says("topic # out 1 hall/ plant/", "'hall' itself is not forwarded"));
  CHECK(translated("connection o # office\naddress b\ntopic t\n")
            .bridge_sessions.contains("local.host.o"));
}

TEST_CASE("the other site keeps messages only if it kept them for Mosquitto") {
  const std::string v5 = "bridge_protocol_version mqttv50\n";
  const std::string expiry = "bridge_session_expiry_interval ";
  for (const std::string& options : {std::string("cleansession true"), v5, v5 + expiry + "0"}) {
    CHECK_MESSAGE(gives(options, "clean_session = true"), options);
    CHECK_MESSAGE(lacks(options, "resume"), options);
  }
  CHECK(gives(v5 + expiry + "10", "resume = true\nsession_expiry_s = 60"));
  CHECK(says(v5 + expiry + "10", "nearest possible"));
  CHECK(says(v5 + expiry + "3600\ncleansession true", "the interval is 0"));
  CHECK(lacks(expiry + "100", "session_expiry_s"));  // Mosquitto ignores it in MQTT 3.1.1.
  CHECK(says("cleansession true", "Mosquitto dropped them"));
  CHECK(says("local_cleansession true", "Mosquitto dropped them"));
  CHECK_FALSE(says("cleansession true\nlocal_cleansession false", "Mosquitto dropped them"));
  CHECK(gives("queue_qos0_messages true", "queue.qos0 = true"));
  CHECK(lacks("queue_qos0_messages true\ncleansession true", "queue.qos0"));
}

TEST_CASE("the protocol, the limits and the state topic of a bridge are translated") {
  CHECK(lacks("", "protocol"));
  CHECK(gives("bridge_protocol_version mqttv31", "protocol = 3.1"));
  CHECK(gives("bridge_protocol_version mqttv311", "protocol = 3.1.1"));
  CHECK(gives("bridge_protocol_version mqttv50", "protocol = 5"));
  CHECK(gives("try_private 0", "try_private = false"));
  CHECK(gives("bridge_outgoing_retain false", "retain = false"));
  CHECK(gives("bridge_max_packet_size 131072 # cloud", "max_packet_size = 131072"));
  CHECK(lacks("bridge_max_packet_size 0", "max_packet_size"));
  CHECK(gives("keepalive_interval 2", "keep_alive_s = 5"));
  CHECK(gives("notification_topic link/up", "state_topic = link/up"));
  CHECK(lacks("notifications false", "state_topic"));
  CHECK(gives("notifications_local_only true", "state_local_only = true"));
  CHECK(lacks("notification_topic $SYS/link", "state_topic"));
  CHECK(says("notification_topic $SYS/link", "is not published"));
  CHECK(gives("max_inflight_messages 1", "max_inflight = 1"));
}

TEST_CASE("a shared topic line keeps the names that its messages had in Mosquitto") {
  CHECK(gives("topic $share/g/a in 1 x/", "topic = $share/g/a in 1"));
  CHECK(gives("topic # in 1 x/ $share/g/y/", "topic = $share/g/y/# in 1"));
  CHECK(gives("topic # out 1 $share/g/ y/", "topic = $share/g/# out 1"));
  CHECK(says("topic $share/g/a both", "needs the direction"));
}

TEST_CASE("the report names the behaviour of a bridge that cannot be kept") {
  CHECK(says("bridge_cafile /a\nbridge_insecure true", "server_name=NAME"));
  CHECK_FALSE(says("bridge_insecure true", "server_name"));
  CHECK(says("remote_password p", "no user"));
  CHECK(says("topic $SYS/# in", "reserved"));
  CHECK(says("", "15 minutes"));
  CHECK(has_note(translated("connection o\naddress localhost\ntopic t\n"), "", "broker itself"));
}
