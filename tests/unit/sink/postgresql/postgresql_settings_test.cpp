#include "sink/postgresql/postgresql_settings.hpp"

#include "config/files.hpp"

#include <doctest/doctest.h>

using namespace tandemq;

TEST_CASE("the sample shows every key with its default, and example values that are valid") {
  const auto sample = read_text_file("packaging/sink-postgresql.conf");
  REQUIRE(sample);
  const auto defaults = parse_postgresql_settings(*sample, "sample");
  REQUIRE(defaults);
  CHECK(defaults->session.topics == std::vector<std::string>{"#"});
  PostgresqlSettings plain;
  plain.session.client_id = "$sink/postgresql";
  plain.session.window = 1'000;
  plain.session.topics = {"#"};
  CHECK(*defaults == plain);

  std::string text;  // Settings are comments without a blank behind the '#'.
  for (std::size_t begin = 0; begin < sample->size();) {
    const std::size_t end = sample->find('\n', begin);
    if (sample->compare(begin, 1, "#") == 0 && sample->compare(begin + 1, 1, " ") != 0)
      text += sample->substr(begin + 1, end - begin);
    begin = end + 1;
  }
  CHECK(text.find("broker = " + plain.session.broker + "\n") != std::string::npos);
  const auto shown =
      parse_postgresql_settings(text + "broker = mqtts://127.0.0.1:1883\n", "sample");
  REQUIRE_MESSAGE(shown, shown.error().text);
  CHECK(shown->session.user == "sink");
  CHECK_FALSE(shown->session.password_file.empty());
  CHECK_FALSE(shown->database_password_file.empty());
  plain.session.user = shown->session.user;
  plain.session.password_file = shown->session.password_file;
  plain.database_password_file = shown->database_password_file;
  plain.session.broker = "mqtts://127.0.0.1:1883";  // The example files of TLS need this scheme.
  plain.session.broker_tls = true;
  plain.session.ca = "/etc/tandemq/sink-ca.pem";
  plain.session.cert = "/etc/tandemq/sink.pem";
  plain.session.key = "/etc/tandemq/sink.key";
  CHECK(*shown == plain);
}

TEST_CASE("the settings are read as they are written") {
  const auto settings = parse_postgresql_settings(
      "topic = hall/#\n  topic=+/t\r\n\n# topic = no\ndatabase = host=a,b dbname=x\n"
      "database.table = plant.values\ndatabase.batch = 7\nbroker = mqtt://[::1]:2883\n",
      "f");
  REQUIRE_MESSAGE(settings, settings.error().text);
  CHECK(settings->session.topics == std::vector<std::string>{"hall/#", "+/t"});
  CHECK(settings->database == "host=a,b dbname=x");
  CHECK(settings->table == "plant.values");
  CHECK(settings->batch == 7);
  CHECK(settings->session.broker_host == "::1");
  CHECK(settings->session.broker_port == 2883);
  CHECK(parse_postgresql_settings("broker = mqtt://localhost", "f")->session.broker_port == 1883);
}

TEST_CASE("mqtts:// turns on TLS, with the default port 8883 and optional files") {
  const auto settings = parse_postgresql_settings(
      "broker.ca = a.pem\nbroker = mqtts://hub\nbroker.cert = c.pem\nbroker.key = c.key\n", "f");
  REQUIRE_MESSAGE(settings, settings.error().text);
  CHECK(settings->session.broker_tls);
  CHECK(settings->session.broker_host == "hub");
  CHECK(settings->session.broker_port == 8883);
  CHECK(settings->session.ca == "a.pem");
  CHECK(settings->session.cert == "c.pem");
  CHECK(settings->session.key == "c.key");
  CHECK(parse_postgresql_settings("broker = mqtts://[::1]:2883", "f").value().session.broker_port ==
        2883);
  CHECK_FALSE(
      parse_postgresql_settings("broker = mqtt://hub:8883", "f").value().session.broker_tls);
}

TEST_CASE("the files of TLS need mqtts://, and a client certificate needs its key") {
  const auto error_of = [](const char* text) {
    const auto settings = parse_postgresql_settings(text, "f");
    return settings ? std::string() : settings.error().text;
  };
  CHECK(error_of("broker.ca = a.pem") ==
        "f: broker.ca, broker.cert and broker.key need broker = mqtts://HOST:PORT\n");
  for (const char* text :
       {"broker = mqtts://hub\nbroker.cert = c", "broker = mqtts://hub\nbroker.key = k"})
    CHECK(error_of(text) == "f: broker.cert and broker.key: one needs the other\n");
}

TEST_CASE("all that is wrong is named, each with its line, its key and what is allowed") {
  const auto settings = parse_postgresql_settings(
      "topic = a/#/b\ncolour\ndatabase.tabel = x\nnonsense = 1\ndatabase.batch = 1001\n"
      "broker = http://x\ndatabase.table = a.b.c\nbroker.user =\n",
      "f");
  REQUIRE_FALSE(settings);
  const std::string& text = settings.error().text;
  for (const char* part :
       {"f:1: topic: 'a/#/b' is not a topic filter", "f:2: 'colour': expected KEY = VALUE",
        "f:3: database.tabel: the key is not known; did you mean 'database.table'?",
        "f:4: nonsense: the key is not known; the keys are: topic, database",
        "f:5: database.batch: '1001': expected a number from 1 to 1000",
        "f:6: broker: 'http://x': expected mqtt://HOST:PORT",
        "f:7: database.table: 'a.b.c': expected NAME or SCHEMA.NAME",
        "f:8: broker.user: the value is empty"}) {
    CAPTURE(text);
    CHECK(text.find(part) != std::string::npos);
  }
}

TEST_CASE("the name of the table leaves room for that of the table of refused rows") {
  CHECK(parse_postgresql_settings("database.table = s." + std::string(55, 'x'), "f"));
  CHECK_FALSE(parse_postgresql_settings("database.table = " + std::string(56, 'x'), "f"));
}
