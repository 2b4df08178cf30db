#include "admin/migrate/mosquitto/mosquitto_dynsec.hpp"

#include "access/acl.hpp"

#include <algorithm>
#include <string>

#include <doctest/doctest.h>

using namespace tandemq;

namespace {

const std::string kPassword =
    R"("password":"AlTwNGk1S0G+d9ZaXRJ6VNvCDp0CdKUf+Ab/Yb92VuFBhIucgJGJNJDLH+63ag4A)"
    R"(WSEPiPfxgs1LpOhkecpQrQ==",)"
    R"("salt":"LSYey8F9GcOQV/6T","iterations":101)";

MosquittoUsers translated(const std::string& json) {
  auto users = translate_dynamic_security(json);
  REQUIRE(users.has_value());
  return *std::move(users);
}

std::string role(const std::string& name, const std::string& acls) {
  return R"({"rolename":")" + name + R"(","acls":[)" + acls + "]}";
}

std::string rule(const std::string& type, const std::string& topic, bool allow = true) {
  return R"({"acltype":")" + type + R"(","topic":")" + topic + R"(","allow":)" +
         (allow ? "true}" : "false}");
}

std::string client(const std::string& name, const std::string& role, const std::string& more = "") {
  return R"({"username":")" + name + R"(","roles":[{"rolename":")" + role + R"("}],)" + kPassword +
         more + "}";
}

}  // namespace

TEST_CASE("users, roles and groups of dynamic security keep their rights") {
  const MosquittoUsers users = translated(
      R"({"defaultACLAccess":{"publishClientReceive":true},"clients":[)" +
      client("ann", "line op") + "," + client("bob", "none") +
      R"(],"groups":[{"groupname":"g h","clients":[{"username":"bob"}],)" +
      R"("roles":[{"rolename":"reader"}]}],"anonymousGroup":"g h","roles":[)" +
      role("line op", rule("publishClientSend", "a/%u") + "," + rule("subscribePattern", "b/#")) +
      "," + role("reader", rule("subscribeLiteral", "menu")) + "]}");
  CHECK(std::count(users.passwords.begin(), users.passwords.end(), '\n') == 2);
  const auto acl = Acl::parse(users.rules);
  REQUIRE_MESSAGE(acl.has_value(), (acl ? "" : acl.error().text));
  const auto may = [&](const char* user, Action action, const char* topic) {
    return acl->check({"c", user}, action, topic).allowed;
  };
  CHECK(may("ann", Action::publish, "a/%u"));  // No pattern before 2.1.
  CHECK_FALSE(may("ann", Action::publish, "a/ann"));
  CHECK(may("ann", Action::receive, "b/x"));
  CHECK_FALSE(may("ann", Action::subscribe, "#"));
  CHECK_FALSE(may("ann", Action::receive, "menu"));
  for (const char* user : {"bob", ""}) {
    CHECK(may(user, Action::subscribe, "menu"));
    CHECK_FALSE(may(user, Action::publish, "menu"));
    CHECK_FALSE(may(user, Action::subscribe, "b/x"));
  }
}

TEST_CASE("what can be received but not subscribed to stays closed") {
  const MosquittoUsers users =
      translated(R"({"clients":[)" + client("ann", "r") + R"(],"roles":[)" +
                 role("r", rule("publishClientReceive", "a")) + "]}");
  const auto acl = Acl::parse(users.rules);
  REQUIRE(acl.has_value());
  CHECK_FALSE(acl->check({"c", "ann"}, Action::subscribe, "a").allowed);
}

TEST_CASE("what is forbidden stays forbidden, and the rest is not touched") {
  const MosquittoUsers users = translated(
      R"({"defaultACLAccess":{"publishClientReceive":true},"clients":[)" + client("ann", "r") +
      R"(],"roles":[)" +
      role("r", rule("publishClientSend", "a/b", false) + "," + rule("publishClientSend", "a/#") +
                    "," + rule("subscribePattern", "a/#") + "," +
                    rule("publishClientSend", "else", false)) +
      "]}");
  const auto acl = Acl::parse(users.rules);
  REQUIRE(acl.has_value());
  CHECK(acl->check({"c", "ann"}, Action::publish, "a/c").allowed);
  CHECK_FALSE(acl->check({"c", "ann"}, Action::publish, "a/b").allowed);
  CHECK(users.rules.find("else") == std::string::npos);
  REQUIRE(users.notes.size() == 1);
  CHECK(users.notes[0].find("forbids 'a/b'") != std::string::npos);
}

TEST_CASE("users that cannot be taken over are left out and named") {
  const MosquittoUsers users =
      translated(R"({"clients":[)" + client("off", "r", R"(,"disabled":true)") + "," +
                 client("bound", "r", R"(,"clientid":"panel")") +
                 R"(,{"username":"odd","encoded_password":"?"}]})");
  CHECK(users.passwords.empty());
  CHECK(users.notes.size() == 3);
  CHECK_FALSE(translate_dynamic_security("nonsense").has_value());
  CHECK(translated("{}").passwords.empty());
}

TEST_CASE("a line break in a topic cannot add a rule to the ACL file") {
  CHECK_FALSE(translate_dynamic_security(R"({"roles":[{"acls":[{"topic":"a\nb"}]}]})").has_value());
  CHECK(translate_dynamic_security(R"({"roles":[{"textdescription":"a\nb"}]})").has_value());
}

TEST_CASE("a client without a password keeps its roles, and in 2.0 the password file's entry") {
  const std::string json =
      R"({"clients":[{"username":"ann","roles":[{"rolename":"r"}]}],"roles":[)" +
      role("r", rule("publishClientSend", "a")) + "]}";
  for (const bool is_2_1 : {false, true}) {
    const auto users =
        translate_dynamic_security(json, {.passwords = "ann:hash\n", .is_2_1 = is_2_1});
    REQUIRE(users.has_value());
    CHECK(users->passwords.empty() == is_2_1);
    CHECK(Acl::parse(users->rules)->check({"c", "ann"}, Action::publish, "a").allowed);
  }
}

TEST_CASE("a deny rule that names the client is never dropped") {
  const auto with_ban = [](const std::string& topic) {
    return R"({"changeIndex":1,"defaultACLAccess":{"publishClientSend":true},"anonymousGroup":"g",)"
           R"("groups":[{"groupname":"g","roles":[{"rolename":"r"}]}],"roles":[)" +
           role("r", rule("publishClientSend", topic, false)) + "]}";
  };
  const auto acl = Acl::parse(translated(with_ban("a/%c")).rules);
  REQUIRE(acl.has_value());
  CHECK(acl->check({"c", ""}, Action::publish, "b/c").allowed);
  CHECK_FALSE(acl->check({"c", ""}, Action::publish, "a/c").allowed);
  CHECK_FALSE(translate_dynamic_security(with_ban("a/x%c")).has_value());
}
