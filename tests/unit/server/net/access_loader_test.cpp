#include "server/net/access_loader.hpp"

#include "access/access.hpp"
#include "config/config.hpp"

#include <doctest/doctest.h>

namespace tandemq {

TEST_CASE("without files everybody may do everything where anonymous clients may connect") {
  Config config;
  config.auth.anonymous = "true";
  const auto access = load_access(config);
  REQUIRE(access.has_value());
  CHECK((*access)->decide_login({"c", {}, {}, false}).kind == Login::Kind::granted);
  CHECK((*access)->may_publish({"c", ""}, "t"));
}

TEST_CASE("a file that cannot be read is an error that names its key and path") {
  Config config;
  config.auth.acl_file = "no/such/file.acl";
  const auto access = load_access(config);
  REQUIRE_FALSE(access.has_value());
  CHECK(access.error().text.find("auth.acl_file") != std::string::npos);
  CHECK(access.error().text.find("no/such/file.acl") != std::string::npos);
}

TEST_CASE("a file of keys that holds none is an error that names its key and path") {
  Config config;
  config.auth.jwt_keys = "/dev/null";
  const auto access = load_access(config);
  REQUIRE_FALSE(access.has_value());
  CHECK(access.error().text.starts_with("auth.jwt_keys = /dev/null: an HS256 secret needs 32"));
}

TEST_CASE("unchanged users and rules are not parsed again, and a failed load changes nothing") {
  Config config;
  config.replication.secret_file = "/proc/version";  // Any long line serves as the decoy key.
  config.auth.password_file = "passwd";
  config.auth.acl_file = "acl";
  AccessFiles parsed;
  const auto load = [&](const std::string& users, const std::string& rules) {
    FileContents files;
    files.put("passwd", std::make_shared<const std::string>(users));
    files.put("acl", std::make_shared<const std::string>(rules));
    return load_access(config, files, &parsed);
  };
  const std::string anna = make_sha512_entry("anna", "a", "salt").value() + "\n";
  const std::string bob = make_sha512_entry("bob", "b", "salt").value() + "\n";
  const auto first = load(anna + bob, "topic read a\n").value();
  CHECK_FALSE(load(bob, "no rule\n"));
  const auto second = load(anna, "topic read a\n").value();
  CHECK(second->acl(0) == first->acl(0));
  CHECK(second->passwords(0)->find("anna") == first->passwords(0)->find("anna"));
  CHECK(second->passwords(0)->find("bob") == nullptr);
  CHECK(load(anna, "topic read b\n").value()->may_receive({"c", ""}, "b"));
}

}  // namespace tandemq
