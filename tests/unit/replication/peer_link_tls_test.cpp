#include "replication/peer_link_tls.hpp"

#include "tests/unit/replication/certificates.hpp"
#include "tests/unit/replication/two_nodes.hpp"
#include "tests/unit/storage/store/samples.hpp"

#include <memory>
#include <optional>
#include <random>
#include <string>
#include <utility>

#include <asio/ssl/context.hpp>
#include <asio/ssl/stream.hpp>
#include <doctest/doctest.h>
#include <openssl/err.h>

namespace tandemq {
namespace {

using asio::ip::tcp;
using tests::Authority;
using tests::TempDirectory;
using tests::TwoNodes;
using Context = std::shared_ptr<asio::ssl::context>;

Context context_of(const ReplicationConfig& config) {
  const auto made = make_peer_context(config);
  REQUIRE_MESSAGE(made.has_value(), (made ? "" : made.error().text));
  return *made;
}

// As make_peer_context(), but it checks nothing and verifies nobody.
Context careless_context(const ReplicationConfig& config) {
  auto context = std::make_shared<asio::ssl::context>(asio::ssl::context::tls);
  if (config.tls_cert.empty()) return context;
  context->use_certificate_chain_file(config.tls_cert);
  context->use_private_key_file(config.tls_key, asio::ssl::context::pem);
  return context;
}

std::string error_of(const ReplicationConfig& config) {
  const auto made = make_peer_context(config);
  REQUIRE_FALSE(made.has_value());
  return made.error().text;
}

void expect_text(const std::optional<std::string>& text, const std::string& part) {
  CHECK_MESSAGE(text.value_or("").find(part) != std::string::npos, text.value_or("not closed"));
}

struct Directory {
  TempDirectory directory;
  Authority authority{directory.path(), "authority"};
};

// Runs until both are refused.
void expect_refusals(TwoNodes& nodes) {
  nodes.start();
  REQUIRE(nodes.run_until([&] { return nodes.dialler.why && nodes.acceptor.why; }));
  CHECK(nodes.dialler.refused);
  CHECK(nodes.acceptor.refused);
  CHECK(nodes.run_out());
}

}  // namespace

TEST_CASE("two nodes with certificates of one authority open a link") {
  const Directory files;
  TwoNodes nodes;
  nodes.dialler.tls = context_of(files.authority.issue("a"));
  nodes.acceptor.tls = context_of(files.authority.issue("b", {}, "serverAuth,clientAuth"));
  nodes.dialler.secret = nodes.acceptor.secret = "secret";
  nodes.open();
  Records large;
  large.records.emplace_back(std::string(5'000'000, 'z'));
  nodes.dialler.link->send(large);
  nodes.dialler.link->send(Ping{7, true});
  nodes.acceptor.link->send(Ping{8, false});
  nodes.dialler.link->close();
  REQUIRE(nodes.run_until([&] { return nodes.acceptor.why.has_value(); }));
  CHECK(nodes.acceptor.frames == std::vector<Frame>{large, Ping{7, true}});
  expect_text(nodes.acceptor.why, "the peer 'a' closed the connection");
  CHECK(nodes.run_out());
}

TEST_CASE("certificates do not make up for another secret") {
  const Directory files;
  TwoNodes nodes;
  nodes.dialler.tls = context_of(files.authority.issue("a"));
  nodes.acceptor.tls = context_of(files.authority.issue("b"));
  nodes.acceptor.secret = "another secret";
  expect_refusals(nodes);
  expect_text(nodes.dialler.why, "replication.secret_file");
  expect_text(nodes.acceptor.why, "replication.secret_file");
}

TEST_CASE("a certificate of another authority is refused on either side") {
  const Directory files;
  const Authority other(files.directory.path(), "other");
  ReplicationConfig stranger = other.issue("stranger");
  stranger.tls_ca = files.authority.file();  // It would take ours.
  for (const bool dials : {true, false}) {
    TwoNodes nodes;
    tests::End& strange = dials ? nodes.dialler : nodes.acceptor;
    tests::End& sound = dials ? nodes.acceptor : nodes.dialler;
    strange.tls = context_of(stranger);
    sound.tls = context_of(files.authority.issue("sound"));
    expect_refusals(nodes);
    expect_text(sound.why, "showed a certificate that is not signed by replication.tls.ca");
    expect_text(strange.why, "refused our certificate, replication.tls.cert");
  }
}

TEST_CASE("a certificate whose time is over, or that is for servers alone, is refused") {
  const Directory files;
  for (const bool expired : {true, false}) {
    TwoNodes nodes;
    nodes.dialler.tls = careless_context(expired ? files.authority.issue("a", {-7'200, -3'600})
                                                 : files.authority.issue("a", {}, "serverAuth"));
    nodes.acceptor.tls = context_of(files.authority.issue("b"));
    expect_refusals(nodes);
    expect_text(nodes.acceptor.why,
                expired ? "has expired or is not valid yet" : "not for both servers and clients");
    expect_text(nodes.dialler.why, "refused our certificate");
  }
}

TEST_CASE("a peer without a certificate is refused") {
  const Directory files;
  TwoNodes nodes;
  nodes.dialler.tls = careless_context({});
  nodes.acceptor.tls = context_of(files.authority.issue("b"));
  expect_refusals(nodes);
  expect_text(nodes.acceptor.why, "showed no certificate");
  expect_text(nodes.dialler.why, "has certificates, replication.tls.cert, and this node has none");
}

TEST_CASE("a peer that speaks TLS 1.2 at most is refused") {
  const Directory files;
  TwoNodes nodes;
  nodes.dialler.tls = careless_context(files.authority.issue("a"));
  nodes.dialler.tls->set_options(asio::ssl::context::no_tlsv1_3);
  nodes.acceptor.tls = context_of(files.authority.issue("b"));
  expect_refusals(nodes);
  expect_text(nodes.acceptor.why, "does not agree on TLS 1.3 with this node");
}

TEST_CASE("TLS on one side alone opens no link") {
  const Directory files;
  for (const bool dials : {true, false}) {
    TwoNodes nodes;
    tests::End& secured = dials ? nodes.dialler : nodes.acceptor;
    secured.tls = context_of(files.authority.issue("a"));
    expect_refusals(nodes);
    expect_text(secured.why, "replication.tls.*");
  }
}

TEST_CASE("the time for the proof covers TLS") {
  const Directory files;
  TwoNodes nodes;
  nodes.acceptor.tls = context_of(files.authority.issue("b"));
  nodes.acceptor.timeout = 50ms;
  const tcp::socket client = nodes.start_acceptor();
  REQUIRE(nodes.run_until([&] { return nodes.acceptor.why.has_value(); }));
  expect_text(nodes.acceptor.why, "did not finish the TLS handshake within 50 ms");
  CHECK(nodes.acceptor.refused);
}

TEST_CASE("a link may be closed during the handshake of TLS") {
  const Directory files;
  TwoNodes nodes;
  nodes.acceptor.tls = context_of(files.authority.issue("b"));
  nodes.dialler.tls = context_of(files.authority.issue("a"));
  nodes.start();
  nodes.acceptor.link->close();
  REQUIRE(nodes.run_until([&] { return nodes.dialler.why.has_value(); }));
  CHECK_FALSE(nodes.acceptor.why.has_value());
  CHECK(nodes.run_out());
}

TEST_CASE("two nodes with one secret and no certificates open a link that is encrypted") {
  const Context context = context_of({});
  TwoNodes nodes;
  nodes.dialler.tls = nodes.acceptor.tls = context;
  nodes.open();
  nodes.dialler.link->send(Ping{7, true});
  REQUIRE(nodes.run_until([&] { return !nodes.acceptor.frames.empty(); }));
  CHECK(nodes.acceptor.frames == std::vector<Frame>{Ping{7, true}});
}

TEST_CASE("large and small records in any order arrive intact, and all their bytes are counted") {
  TwoNodes nodes;
  nodes.dialler.tls = nodes.acceptor.tls = context_of({});
  nodes.open();
  std::mt19937 random(1);
  std::vector<Frame> sent;
  while (sent.size() < 60) {
    Records frame;
    for (auto count = random() % 4; count > 0; --count) {
      const std::string bytes = tests::noise(random(), 1 + (random() % 300'000 >> random() % 8));
      frame.records.push_back(random() % 2 == 0 ? bytes
                                                : tests::cut_at_random(random(), bytes, 70'000));
    }
    const Frame& last = sent.emplace_back(std::move(frame));
    random() % 2 == 0 ? nodes.dialler.link->send(last) : nodes.dialler.link->send_now({&last, 1});
  }
  REQUIRE(nodes.run_until([&] { return nodes.acceptor.frames.size() == sent.size(); }));
  CHECK((nodes.acceptor.frames == sent));
  CHECK(nodes.dialler.link->unsent_bytes() == 0);
  CHECK(nodes.dialler.link->sent_bytes() == nodes.acceptor.link->received_bytes());
}

TEST_CASE("an error that other code has left in OpenSSL's queue does not end a link") {
  TwoNodes nodes;
  nodes.dialler.tls = nodes.acceptor.tls = context_of({});
  nodes.open();
  Records frame;
  frame.records.emplace_back(tests::noise(1, 20'000'000));  // Many reads end within a TLS record.
  nodes.dialler.link->send(frame);
  CHECK(nodes.run_until([&] {
    ERR_raise(ERR_LIB_SSL, ERR_R_INTERNAL_ERROR);
    return !nodes.acceptor.frames.empty();
  }));
  ERR_clear_error();
}

TEST_CASE("without certificates another secret is refused during the handshake of TLS") {
  const Context context = context_of({});
  TwoNodes nodes;
  nodes.dialler.tls = nodes.acceptor.tls = context;
  nodes.acceptor.secret = "another secret";
  expect_refusals(nodes);
  for (const auto& why : {nodes.dialler.why, nodes.acceptor.why})
    expect_text(why, "copy the same replication.secret_file to both nodes");
}

TEST_CASE("a node with certificates and one without refuse each other") {
  const Directory files;
  for (const bool dials : {true, false}) {
    TwoNodes nodes;
    tests::End& certified = dials ? nodes.dialler : nodes.acceptor;
    tests::End& other = dials ? nodes.acceptor : nodes.dialler;
    certified.tls = context_of(files.authority.issue("a"));
    other.tls = context_of({});
    expect_refusals(nodes);
    // Only a node that dials is shown the certificate.
    expect_text(other.why, dials ? "does not know our secret" : "has certificates");
  }
}

TEST_CASE("an acceptor that does not encrypt is named as the reason") {
  TwoNodes nodes;
  nodes.dialler.tls = context_of({});
  expect_refusals(nodes);
  expect_text(nodes.dialler.why, "replication.encrypt");
}

TEST_CASE("replication.encrypt is for links without certificates, which are given whole or not") {
  const Directory files;
  ReplicationConfig plain;
  plain.encrypt = false;
  CHECK(context_of(plain) == nullptr);
  ReplicationConfig config = files.authority.issue("a");
  config.tls_key.clear();
  CHECK(error_of(config) ==
        "replication.tls.cert, key and ca: TLS between the nodes needs all three");
}

TEST_CASE("what is wrong with the files of replication.tls.* names the key and the file") {
  const Directory files;
  const ReplicationConfig sound = files.authority.issue("a");
  const auto error_with = [&](auto key, const std::string& file) {
    ReplicationConfig config = sound;
    config.*key = file;
    return error_of(config);
  };
  const std::string directory = files.directory.path();
  CHECK(error_with(&ReplicationConfig::tls_cert, directory + "/none") ==
        "replication.tls.cert = '" + directory +
            "/none': cannot be read: No such file or directory");
  expect_text(error_with(&ReplicationConfig::tls_key, directory + "/none"),
              "replication.tls.key = '");
  expect_text(error_with(&ReplicationConfig::tls_ca, directory + "/none"),
              "replication.tls.ca = '");

  expect_text(error_with(&ReplicationConfig::tls_cert, sound.tls_key), "no certificate in PEM");
  expect_text(error_with(&ReplicationConfig::tls_ca, sound.tls_key), "no certificate in PEM");
  expect_text(error_with(&ReplicationConfig::tls_key, sound.tls_cert), "no unencrypted key in PEM");
  expect_text(error_with(&ReplicationConfig::tls_key, files.authority.issue("b").tls_key),
              "does not match the certificate in replication.tls.cert = '" + sound.tls_cert);
  tests::encrypt_key(sound.tls_key, directory + "/encrypted");
  expect_text(
      error_with(&ReplicationConfig::tls_key, directory + "/encrypted"),
      "replication.tls.key = '" + directory + "/encrypted' holds no unencrypted key in PEM");
}

TEST_CASE("a certificate of our own that the peer would refuse is refused at the start") {
  const Directory files;
  expect_text(error_of(files.authority.issue("old", {-7'200, -3'600})), "has expired");
  expect_text(error_of(files.authority.issue("new", {3'600, 7'200})), "is not valid before");
  for (const char* usage : {"serverAuth", "clientAuth"})
    expect_text(error_of(files.authority.issue("half", {}, usage)),
                "valid for both servers and clients");
}

TEST_CASE("a proof holds for one connection of TLS only, so nobody can pass it on to another") {
  const auto opens = [](const char* below_dialler, const char* below_acceptor) {
    const auto end = [](Channel::Side side, const char* node, const char* below) {
      Channel channel(side, {"plant", node, "a secret", std::string(kNonceBytes, *node)});
      channel.bind(below);
      return channel;
    };
    Channel dialler = end(Channel::Side::dialler, "a", below_dialler);
    Channel acceptor = end(Channel::Side::acceptor, "b", below_acceptor);
    const auto pass = [](Channel& from, Channel& to) {
      std::string bytes;
      from.take_output(bytes);
      return to.receive(bytes, [](Frame&&) {}).has_value();
    };
    return pass(acceptor, dialler) && pass(dialler, acceptor) && pass(acceptor, dialler) &&
           dialler.is_open() && acceptor.is_open();
  };
  CHECK(opens("one", "one"));
  CHECK_FALSE(opens("one", "other"));
}

TEST_CASE("under TLS frames have no tag") {
  const auto size_of_ping = [](const std::string& binding) {
    const std::string theirs =
        std::string("TMQR\0\x2D\0\x09\0\x09\0\5plant\1a", 19) + std::string(kNonceBytes, 'a');
    Channel acceptor(Channel::Side::acceptor,
                     {"plant", "b", "a secret", std::string(kNonceBytes, 'b')});
    acceptor.bind(binding);
    std::string ours;
    acceptor.take_output(ours);
    const std::string proof =
        hmac_sha256("a secret", "tandemq proof of the dialler" + theirs + ours + binding);
    REQUIRE(acceptor.receive(theirs + proof, [](Frame&&) {}).has_value());
    acceptor.take_output(ours);
    acceptor.send(Ping{});
    return acceptor.output_size();
  };
  CHECK(size_of_ping("binding") == 8);
  CHECK(size_of_ping("") == 8 + 16);
}

}  // namespace tandemq
