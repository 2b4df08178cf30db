#include "cli/setup/pair_certificate.hpp"

#include "config/tls/tls_chain.hpp"

#include <string>
#include <vector>

#include <doctest/doctest.h>

namespace tandemq {

using NameList = std::vector<std::string>;

TEST_CASE("a server certificate lists each name once, as clients compare it") {
  const CertificatePair ca = make_pair_ca().value();
  const std::string long_name = std::string(60, 'a') + ".example";  // Too long for a common name.
  const auto server = make_pair_certificate(
      ca, {long_name, "192.0.2.10", "2001:DB8:0::A", "Node_1", "*.example.com", "192.0.2.10"});
  CHECK(issued_names(ca.certificate, server.value().certificate).value() ==
        NameList{long_name, "192.0.2.10", "2001:db8::a", "node_1", "*.example.com"});
  CHECK(server->certificate.ends_with(ca.certificate));
  const auto next = reissue_certificate(ca, *server, {"b"});
  CHECK(issued_names(ca.certificate, next.value()).value() == NameList{"b"});
  CHECK(split_chains(*next).size() == 2);
  CHECK_FALSE(needs_renewal(ca.certificate, *next));
  CHECK_FALSE(reissue_certificate(ca, {server->certificate, ca.key}, {"b"}));
}

TEST_CASE("a certificate is refused for anything but host names and addresses") {
  const CertificatePair ca = make_pair_ca().value();
  CHECK_FALSE(make_pair_certificate(ca, {}));
  for (const std::string name :
       {"", "a,dns:b", "a b", "192.0.2.10/24", "192.0.2.300", "a:8883", "a..b", ".a", "a.", "*"}) {
    CAPTURE(name);
    const auto made = make_pair_certificate(ca, {"a", name});
    REQUIRE_FALSE(made);
    CHECK(made.error().text.starts_with("'" + name + "' is not a name"));
  }
}

TEST_CASE("a certificate lacks the addresses that it does not list") {
  const CertificatePair ca = make_pair_ca().value();
  const auto server = make_pair_certificate(ca, {"a", "192.0.2.1", "2001:db8::a"});
  CHECK(lacks_address(server.value().certificate, "192.0.2.10"));
  CHECK_FALSE(lacks_address(server->certificate, "192.0.2.1"));
  CHECK_FALSE(lacks_address(server->certificate, "2001:db8::a"));
  CHECK_FALSE(lacks_address("no certificate", "192.0.2.10"));
}

TEST_CASE("the names and the key of another CA are not used") {
  const CertificatePair ca = make_pair_ca().value();
  const CertificatePair other = make_pair_ca().value();
  CHECK_FALSE(issued_names(ca.certificate, make_pair_certificate(other, {"a"})->certificate));
  CHECK_FALSE(issued_names(ca.certificate, ca.certificate));
  CHECK_FALSE(issued_names(ca.certificate, "no certificate"));
  CHECK_FALSE(make_pair_certificate({ca.certificate, other.key}, {"a"}));
  CHECK_FALSE(make_pair_certificate({ca.certificate, ""}, {"a"}));
}

}  // namespace tandemq
