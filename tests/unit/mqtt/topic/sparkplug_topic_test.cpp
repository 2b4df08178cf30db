#include "mqtt/topic/sparkplug_topic.hpp"

#include <doctest/doctest.h>

using namespace tandemq;

TEST_CASE("the topics of Sparkplug have a fixed number of levels, none of them empty") {
  using Type = SparkplugTopic::Type;
  const SparkplugTopic data = parse_sparkplug("spBv1.0/hall/DDATA/press/motor");
  CHECK(data.type == Type::ddata);
  CHECK(data.device == "motor");
  CHECK(data.node_topic("NDEATH") == "spBv1.0/hall/NDEATH/press");
  CHECK(parse_sparkplug("spBv1.0/STATE/scada").node == "scada");
  CHECK(parse_sparkplug("STATE/scada").type == Type::state);
  for (const char* other :
       {"spBv1.0/", "spBv1.0/hall/NDATA", "spBv1.0/hall/NDATA/", "spBv1.0//NDATA/press",
        "spBv1.0/hall/NDATA/press/motor", "spBv1.0/hall/DDATA/press", "spBv1.0/hall/DDATA/a/b/c",
        "spBv1.0/hall/DATA/press", "STATE/NDATA/press", "spAv1.0/hall/NDATA/press"})
    CHECK_MESSAGE(parse_sparkplug(other).type == Type::none, other);
}

TEST_CASE("only births have certificates") {
  CHECK(birth_of_certificate("$sparkplug/certificates/spBv1.0/g/NBIRTH/n") == "spBv1.0/g/NBIRTH/n");
  CHECK(birth_of_certificate("$sparkplug/certificates/spBv1.0/g/NDATA/n").empty());
  CHECK(birth_of_certificate("spBv1.0/g/NBIRTH/n").empty());
}
