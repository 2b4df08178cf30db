#include "bridge/bridge_text.hpp"

#include "base/base64.hpp"
#include "base/text.hpp"

#include <string>
#include <vector>

#include <doctest/doctest.h>

namespace tandemq {
namespace {

const std::string kPem = encode_base64("-----BEGIN CERTIFICATE-----\n");
const std::string kKey = encode_base64("-----BEGIN PRIVATE KEY-----\n");

std::string west(const std::string& address, const std::string& more) {
  return "[west]\naddress = " + address + "\nuser = u\ntopic = a out 1\n" + more;
}

Result<BridgeSettings> draft_after(const std::string& stored, const std::string& text) {
  return parse_bridge_draft(text, "c", parse_bridges(stored, "f", "c").value());
}

bool is_refused(const Result<BridgeSettings>& draft, const char* reason) {
  return !draft && draft.error().text.find(reason) != std::string::npos;
}

}  // namespace

TEST_CASE("a stored password is kept only for the same servers") {
  const std::string stored = west("mqtts://w", "address = mqtts://x\npassword = s3cret\n");
  const std::string kept = "password = (stored)\n";
  CHECK(draft_after(stored, west("mqtts://w", kept + "topic = b in 0\n")).value().password ==
        "s3cret");
  for (const std::string& text :
       {west("mqtts://evil", kept), west("mqtt://w:8883", kept), west("mqtts://w:1", kept),
        west("mqtts://w?server_name=evil", kept), west("mqtts://w?proxy=http://evil:1", kept),
        west("mqtts://w", kept + "address = ws://e\n"),
        west("mqtts://w", kept + "tls.ca = " + kPem)})
    CHECK_MESSAGE(is_refused(draft_after(stored, text), "enter its password again"), text);
  CHECK(is_refused(draft_after(stored, "[east]\naddress = mqtts://w\ntopic = a in 0\n" + kept),
                   "has no stored password"));
  CHECK(draft_after(stored, west("mqtts://new", "password = other")).value().password == "other");
}

TEST_CASE("a stored key is kept, and never passes for a certificate") {
  const std::string cert = "tls.cert = " + kPem + "\n";
  const std::string stored = west("mqtts://w", cert + "tls.key = " + kKey);
  CHECK(draft_after(stored, west("mqtts://x", cert + "tls.key = (stored)")).value().tls_key ==
        decode_base64(kKey).value());
  CHECK(is_refused(draft_after("", west("mqtts://w", "tls.ca = " + kKey)), "has a private key"));
  CHECK(is_refused(draft_after("", west("mqtts://w", cert)), "tls.cert and tls.key"));
  CHECK(is_refused(draft_after("", west("mqtt://w", "tls.ca = " + kPem)), "no address with"));
}

TEST_CASE("a draft names a file only as the stored bridge does") {
  const std::string file = "password_file = /p\n";
  const std::string stored = west("mqtts://w?ca=/ca", file);
  CHECK(draft_after(stored, stored + "topic = b in 0\n"));
  for (const std::string& text :
       {west("mqtts://w?ca=/ca", "password_file = /etc/shadow"), west("mqtts://evil", file),
        west("mqtts://w?ca=/other", ""), west("mqtts://w?cert=/c&key=/k", ""),
        west("mqtt://w?proxy=http://e:1&proxy_user=u&proxy_password_file=/p", "")})
    CHECK_MESSAGE(is_refused(draft_after(stored, text), "a file of the node"), text);
  CHECK(is_refused(draft_after("", stored), "a file of the node"));
  CHECK(is_refused(draft_after("", ""), "one bridge"));
}

TEST_CASE("one bridge is replaced, added or removed, and the comments stay") {
  const std::string file = "# Hub\n[a]\nx = 1\n# Cloud\n[b]\nx = 2";
  CHECK(with_bridge(file, "a", "[a]\nx = 3\n") == "# Hub\n[a]\nx = 3\n# Cloud\n[b]\nx = 2\n");
  CHECK(with_bridge(file, "c", "[c]\n") == file + "\n[c]\n");
  CHECK(with_bridge(file, "b", "") == "# Hub\n[a]\nx = 1\n# Cloud\n");
}

TEST_CASE("the diff of bridges shows that a secret has changed, but not the secret") {
  const BridgesDiff diff = diff_bridges("[a]\nuser = u\npassword = old\n[b]\ntopic = t in 0\n",
                                        "[a]\nuser=u\npassword=new\noops\n[c]\ntls.key = k\n");
  CHECK(diff.summary == "changed a; added c; removed b");
  CHECK(join(diff.lines, "|") ==
        "[a]|- password = (hidden)|+ password = (hidden)|[c]|+ tls.key = (hidden)|[b]|"
        "- topic = t in 0");
  CHECK(diff_bridges("[a]\n", "# A comment\n[a]\n").summary == "no bridge has changed");
  CHECK(hide_bridge_secret("password = new") == "password = (stored)");
  CHECK(hide_bridge_secret("password_file = /p") == "password_file = /p");
  CHECK(has_bridge_secret("[a]\n# password = old\n"));
}

TEST_CASE("a repeated key or a password without a user is refused, unless it is stored already") {
  const auto refuses = [](const std::string& lines, const char* reason) {
    const std::string text = "[west]\naddress = mqtt://w\ntopic = a out 1\n" + lines;
    REQUIRE(parse_bridges(text, "f", "c"));
    return is_refused(draft_after("", text), reason);
  };
  for (const std::string line : {"user = u\n", "retain=true\n", "queue.bytes = 1M\n"})
    CHECK_MESSAGE(refuses(line + "max_qos = 1\n" + line, "twice"), line);
  CHECK(refuses("address = mqtts://x?alpn=a&server_name=b&alpn=c", "'alpn' twice"));
  CHECK_FALSE(refuses("address = wss://x?alpn=a\naddress = wss://y?alpn=a\ntopic = b in 0", ""));
  CHECK(refuses("password = p", "no user"));
  CHECK(refuses("password = p\nprotocol = 3.1.1", "no user"));
  CHECK_FALSE(refuses("password = p\nprotocol = 5", ""));
}

}  // namespace tandemq

TEST_CASE("a comment after a value is not part of the difference between bridge files") {
  using tandemq::diff_bridges;
  CHECK(diff_bridges("[w]\nmax_qos = 1\n", "[w] # x\nmax_qos = 1 # y\nz # a = b\n").lines.empty());
  CHECK(diff_bridges("[w]\nuser = a\n", "[w]\nuser = a # b\n").summary == "changed w");
}
