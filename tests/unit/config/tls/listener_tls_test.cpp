#include "config/tls/listener_tls.hpp"

#include "config/files.hpp"
#include "config/text_files.hpp"
#include "tests/unit/replication/certificates.hpp"
#include "tests/unit/storage/store/samples.hpp"

#include <ctime>
#include <fstream>
#include <string>

#include <doctest/doctest.h>
#include <openssl/ssl.h>

namespace tandemq {
namespace {

using tests::Authority;
using tests::TempDirectory;

struct TlsDirectory {
  TempDirectory directory;
  Authority authority{directory.path(), "authority"};

  [[nodiscard]] ListenerConfig listener(tests::Validity validity = {}) const {
    const ReplicationConfig files = authority.issue("server", validity);
    ListenerConfig listener;
    listener.url = "mqtts://h";
    listener.tls = ListenerTls{};
    listener.tls->cert = files.tls_cert;
    listener.tls->key = files.tls_key;
    return listener;
  }
};

std::string complaint_about(const ListenerConfig& listener) {
  const auto made = make_listener_context(listener);
  return made ? "none" : made.error().text;
}

}  // namespace

TEST_CASE("a context has the certificate, its end and the least version of the listener") {
  const TlsDirectory files;
  ListenerConfig listener = files.listener({-3'600, 86'400});
  const auto made = make_listener_context(listener);
  REQUIRE(made.has_value());
  CHECK(made->warning.empty());
  CHECK(made->certificate == listener.tls->cert);
  CHECK(std::abs(made->expires_at_s - std::time(nullptr) - 86'400) < 60);
  CHECK(SSL_CTX_get_min_proto_version(made->context.get()) == TLS1_2_VERSION);
  CHECK(SSL_CTX_get_verify_mode(made->context.get()) == SSL_VERIFY_NONE);
  listener.tls->only_tls13 = true;
  listener.tls->ca = files.authority.file();
  for (const bool required : {false, true}) {
    listener.tls->client_cert =
        required ? ClientCertificate::required : ClientCertificate::optional;
    const auto asks = make_listener_context(listener);
    REQUIRE(asks.has_value());
    CHECK(SSL_CTX_get_min_proto_version(asks->context.get()) == TLS1_3_VERSION);
    CHECK(SSL_CTX_get_verify_mode(asks->context.get()) ==
          (SSL_VERIFY_PEER | (required ? SSL_VERIFY_FAIL_IF_NO_PEER_CERT : 0)));
  }
}

TEST_CASE("what is wrong with the files of a listener names it, the parameter and the file") {
  const TlsDirectory files;
  const ListenerConfig sound = files.listener();
  const auto with = [&](auto parameter, const std::string& value) {
    ListenerConfig listener = sound;
    listener.tls->ca = files.authority.file();
    listener.tls->client_cert = ClientCertificate::required;
    (*listener.tls).*parameter = value;
    return complaint_about(listener);
  };
  CHECK(complaint_about(sound) == "none");
  CHECK(with(&ListenerTls::ca, files.authority.file()) == "none");
  for (const auto& [parameter, name] :
       {std::pair(&ListenerTls::cert, "cert"), std::pair(&ListenerTls::key, "key"),
        std::pair(&ListenerTls::ca, "ca"), std::pair(&ListenerTls::crl, "crl")})
    CHECK(with(parameter, "/nowhere") == "listener = 'mqtts://h': " + std::string(name) +
                                             " = '/nowhere': cannot be read: No such file or "
                                             "directory");
  CHECK(with(&ListenerTls::cert, sound.tls->key).find("no certificate in PEM") !=
        std::string::npos);
  CHECK(with(&ListenerTls::key, sound.tls->cert).find("no unencrypted key in PEM") !=
        std::string::npos);
  CHECK(with(&ListenerTls::key, files.authority.issue("other").tls_key)
            .find("does not match the certificate in listener = 'mqtts://h': cert = '") !=
        std::string::npos);
  CHECK(with(&ListenerTls::ca, sound.tls->key).find("no certificate in PEM") != std::string::npos);
  CHECK(with(&ListenerTls::crl, sound.tls->cert).find("no list of revoked") != std::string::npos);
  CHECK(with(&ListenerTls::ciphers, "NONSENSE") ==
        "listener = 'mqtts://h': ciphers = 'NONSENSE': no cipher that OpenSSL has; 'openssl "
        "ciphers -v' lists them");
  CHECK(with(&ListenerTls::ciphers, "TLS_NONSENSE").find("no cipher") != std::string::npos);
  CHECK(with(&ListenerTls::ciphers, "ECDHE+AESGCM:TLS_AES_256_GCM_SHA384") == "none");
}

TEST_CASE("a certificate that is not valid now is a warning") {
  const TlsDirectory files;
  Config config;
  config.data_dir = files.directory.path();
  for (const auto& [validity, words] :
       {std::pair(tests::Validity{-7'200, -3'600}, "has expired"),
        std::pair(tests::Validity{3'600, 7'200}, "is not valid before")}) {
    config.listeners = {files.listener(validity)};
    const auto findings = check_files(config);
    REQUIRE(findings.size() == 1);
    CHECK(findings.front().severity == Finding::Severity::warning);
    CHECK(findings.front().text.find(words) != std::string::npos);
  }
  config.listeners.front().tls->key = "/nowhere";
  CHECK(any_error(check_files(config)));
  config.listeners = {files.listener()};
  CHECK(check_files(config).empty());
}

TEST_CASE("shared keys need no certificate, and a short one is told") {
  const TempDirectory directory;
  ListenerConfig listener;
  listener.url = "mqtts://h?psk=keys";
  listener.tls = ListenerTls{};
  listener.tls->psk = directory.path() + "/keys";
  std::ofstream(listener.tls->psk) << "long:" + std::string(32, '1') + "\nshort:11\n";
  const auto made = make_listener_context(listener);
  REQUIRE(made.has_value());
  CHECK(made->psk.size() == 2);
  CHECK(made->certificate.empty());
  CHECK(made->warning.empty());
  REQUIRE(made->notes.size() == 1);
  CHECK(made->notes[0].find("the key of 'short' is shorter than 16 bytes") != std::string::npos);
  std::ofstream(listener.tls->psk) << "long\n";
  CHECK(complaint_about(listener) == "listener = 'mqtts://h?psk=keys': psk = '" +
                                         listener.tls->psk + "': line 1: expected IDENTITY:KEY");
}

TEST_CASE("an OCSP response that is not valid is refused, and one is shown only while it holds") {
  const TlsDirectory files;
  ListenerConfig listener = files.listener();
  listener.tls->ocsp = files.directory.path() + "/ocsp.der";
  CHECK(complaint_about(listener).find("cannot be read") != std::string::npos);
  for (const std::string& bytes :
       {std::string(), std::string("no DER"), std::string("\x30\x03", 2)}) {
    std::ofstream(listener.tls->ocsp, std::ios::trunc) << bytes;
    CHECK(complaint_about(listener).find("holds no OCSP response in DER") != std::string::npos);
  }
  // tryLater(3): RFC 6960 section 4.2.1.
  std::ofstream(listener.tls->ocsp, std::ios::trunc) << "\x30\x03\x0A\x01\x03";
  CHECK(complaint_about(listener).find("refused the request: trylater") != std::string::npos);
  const OcspStaple staple{"", 100, 200};
  CHECK(staple_date_error(staple, 99).starts_with("is not valid yet"));
  CHECK(staple_date_error(staple, 100).empty());
  CHECK(staple_date_error(staple, 199).empty());
  CHECK(staple_date_error(staple, 200) == "is out of date");
}

TEST_CASE("a summary names the root CA, and has it only if the chain includes it") {
  const TlsDirectory files;
  const ListenerConfig listener = files.listener();
  const CertificateSummary alone = make_listener_context(listener).value().summary;
  CHECK(alone.subject == "CN=server");
  CHECK(alone.issuer == "CN=authority");
  CHECK(alone.root_subject == "CN=authority");
  CHECK(alone.fingerprint.size() == 32 * 3 - 1);
  CHECK(alone.root_pem.empty());
  const std::string root = read_text_file(files.authority.file()).value();
  const CertificateSummary whole =
      summarize_certificate(read_text_file(listener.tls->cert).value() + root);
  CHECK(whole.fingerprint == alone.fingerprint);
  CHECK(whole.root_pem == root);
}

TEST_CASE("an uploaded certificate needs its own key and valid dates") {
  const TlsDirectory files;
  const auto verdict = [](const ReplicationConfig& cert, const ReplicationConfig& key) {
    const auto checked = check_certificate(read_text_file(cert.tls_cert).value(),
                                           read_text_file(key.tls_key).value());
    return checked ? std::to_string(checked->size()) + " warnings" : checked.error().text;
  };
  const ReplicationConfig good = files.authority.issue("good");
  const ReplicationConfig old = files.authority.issue("old", {-7'200, -3'600});
  CHECK(verdict(good, good) == "0 warnings");
  CHECK(verdict(good, old) ==
        "The certificate cannot be used: the key file does not match the certificate in the "
        "certificate file.");
  CHECK(verdict(old, old).starts_with("The certificate has expired"));
  CHECK_FALSE(check_certificate("", "").has_value());
}

}  // namespace tandemq
