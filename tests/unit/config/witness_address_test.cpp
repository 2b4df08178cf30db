#include "config/witness_address.hpp"

#include "config/config.hpp"

#include <doctest/doctest.h>

namespace tandemq {

TEST_CASE("witness.address is an endpoint and a name that is safe in a file and a path") {
  const auto parsed = parse_witness_address("[2001:db8::3]:7404/a-b_1");
  REQUIRE(parsed);
  CHECK(parsed->endpoint == "[2001:db8::3]:7404");
  CHECK(parsed->pair == "a-b_1");
  for (const char* const text : {"", "w:7404", "w:7404/", "w/p", "w:0/p", "w:7404/../p",
                                 "w\nvip.command=x:7404/p", "http://w:2379"})
    CHECK_FALSE(parse_witness_address(text));
}

TEST_CASE("a pair has one witness, and a node is none") {
  Config config;
  config.witness.address = "w:7404/p";
  config.replication.peer = "b:7400";
  std::vector<Finding> findings;
  check_witness_settings(config, findings);
  CHECK(findings.empty());
  config.witness.etcd = {"http://w:2379"};
  config.witness.listen = "0.0.0.0:7404";
  check_witness_settings(config, findings);
  REQUIRE(findings.size() == 2);
  CHECK(findings[0].text.find("a pair has one witness") != std::string::npos);
  CHECK(findings[1].text.find("needs a third machine") != std::string::npos);
}

}  // namespace tandemq
