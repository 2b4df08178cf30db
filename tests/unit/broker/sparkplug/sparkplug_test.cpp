#include "broker/sparkplug/sparkplug.hpp"

#include "tests/unit/broker/sparkplug_clients.hpp"

using namespace tandemq;
using namespace tandemq::sparkplug_clients;

namespace {

const std::string kNodeCertificate = "$sparkplug/certificates/spBv1.0/g/NBIRTH/n";
const std::string kDeviceCertificate = "$sparkplug/certificates/spBv1.0/g/DBIRTH/n/d";

Client& reader(Fixture& fixture, const std::string& filter = "$sparkplug/certificates/#") {
  Client& client = fixture.join(v311("reader"));
  client.subscribe(filter);
  return client;
}

}  // namespace

TEST_CASE("conformance-mqtt-aware-basic: QoS 0, QoS 1, wills and retained messages work") {
  Fixture fixture;
  Client& host = fixture.join(host_connect());
  host.subscribe("spBv1.0/g/#", 1);
  CHECK(host.publish(retained(kState, kOnline, 1)) != mqtt::ReasonCode::not_authorized);
  Client& node = join_node(fixture, "n", 1);
  node.subscribe(kState, 1);
  CHECK(node.next_acknowledged() == kState + " " + kOnline + " q1 #1 retain");
  node.publish(topic_of("NBIRTH", "n"), birth(1));
  node.lose();
  CHECK(topics_at(host) == Lines{topic_of("NBIRTH", "n"), topic_of("NDEATH", "n")});
}

TEST_CASE("conformance-mqtt-aware-store: the latest births outlast a death and a restart") {
  Fixture fixture;
  born_node(fixture, "n", 1).lose();
  Client& node = born_node(fixture, "n", 2);
  node.publish(topic_of("DBIRTH", "n/d"), data(1));
  node.publish(topic_of("DBIRTH", "n/d"), data(2));
  node.publish(topic_of("DDATA", "n/d"), data(3));
  node.lose();
  fixture.restart();
  CHECK(payloads_at(reader(fixture), kNodeCertificate) == Lines{birth(2)});
  CHECK(payloads_at(reader(fixture), kDeviceCertificate) == Lines{data(2)});
  CHECK(fixture.state().retained_topics().size() == 2);
}

TEST_CASE("conformance-mqtt-aware-nbirth-mqtt-topic: an NBIRTH is offered under $sparkplug") {
  Fixture fixture;
  Client& live = reader(fixture);
  born_node(fixture, "n", 1);
  CHECK(payloads_at(live, kNodeCertificate) == Lines{birth(1)});
}

TEST_CASE("conformance-mqtt-aware-nbirth-mqtt-retain: its certificate is retained") {
  Fixture fixture;
  born_node(fixture, "n", 1);
  CHECK(reader(fixture, kNodeCertificate).take<mqtt::Publish>().retain);
  CHECK(reader(fixture, "spBv1.0/#").next().empty());
}

TEST_CASE("conformance-mqtt-aware-dbirth-mqtt-topic: a DBIRTH is offered under $sparkplug") {
  Fixture fixture;
  Client& live = reader(fixture);
  born_node(fixture, "n", 1).publish(topic_of("DBIRTH", "n/d"), data(1));
  CHECK(payloads_at(live, kDeviceCertificate) == Lines{data(1)});
}

TEST_CASE("conformance-mqtt-aware-dbirth-mqtt-retain: its certificate is retained") {
  Fixture fixture;
  born_node(fixture, "n", 1).publish(topic_of("DBIRTH", "n/d"), data(1));
  CHECK(reader(fixture, kDeviceCertificate).take<mqtt::Publish>().retain);
}

TEST_CASE("conformance-mqtt-aware-ndeath-timestamp: an NDEATH is delivered unchanged") {
  Fixture fixture;
  Client& host = join_host(fixture);
  const std::string stamped = "\x08\x05" + death(1);
  Client& node = fixture.join(with_will(v5("n"), will(topic_of("NDEATH", "n"), stamped)));
  fixture.advance(5s);
  node.lose();
  CHECK(payloads_at(host, topic_of("NDEATH", "n")) == Lines{stamped});
}

TEST_CASE("only the broker writes certificates, and they can be switched off") {
  Config config = quiet();
  config.mqtt.sparkplug_certificates = false;
  Fixture fixture(config);
  Client& node = born_node(fixture, "n", 1);
  CHECK(node.publish(retained(kNodeCertificate, "forged", 1)) != mqtt::ReasonCode::success);
  CHECK(fixture.state().retained_topics().size() == 0);
}

TEST_CASE("a certificate needs the right to read its birth") {
  Fixture fixture(quiet(), with_rules("topic write spBv1.0/#\ntopic read $sparkplug/#\n"
                                      "topic read spBv1.0/g/+/n\n"));
  Client& live = fixture.join(v5("live"));
  live.subscribe("$sparkplug/#");
  born_node(fixture, "n", 1);
  born_node(fixture, "secret", 1);
  CHECK(topics_at(live) == Lines{kNodeCertificate});
  CHECK(topics_at(reader(fixture)) == Lines{kNodeCertificate});
}

TEST_CASE("a birth is delivered although the limit of retained messages refuses its certificate") {
  Config config = quiet();
  config.limits.max_retained_messages = 1;
  Fixture fixture(config);
  Client& host = join_host(fixture);
  born_node(fixture, "n", 1);
  CHECK(topics_at(host) == Lines{topic_of("NBIRTH", "n")});
  CHECK(fixture.drops(DropReason::refused) == 1);
}

TEST_CASE("a busy node gets no route for its births") {
  Fixture fixture;
  join_host(fixture);
  Client& node = join_node(fixture, "n", 1);
  for (int i = 0; i < 300; ++i) node.publish(topic_of("NBIRTH", "n"), birth(i % 100));
  CHECK(node.routes.empty());
  CHECK(payloads_at(reader(fixture), kNodeCertificate) == Lines{birth(99)});
}
