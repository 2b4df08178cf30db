#include "server/shared_config/user_items.hpp"

#include "base/text.hpp"
#include "config/options/options.hpp"

#include <initializer_list>
#include <string>

#include <doctest/doctest.h>

using namespace tandemq;

namespace {

Config with_listeners(std::initializer_list<const char*> urls) {
  Config config;
  for (const char* const url : urls)
    REQUIRE(set_value(config, *find_option("listener"), url).has_value());
  return config;
}

}  // namespace

TEST_CASE("the users are in passwd, unless listeners have their own") {
  CHECK(choose_user_item(with_listeners({"mqtt://0.0.0.0:1883"}), "").value() == "passwd");
  Config two = with_listeners({"mqtt://0.0.0.0:1883", "mqtt://0.0.0.0:1884?auth.password_file=/b"});
  two.auth.password_file = "/a";
  CHECK(join(user_items(two)) == "passwd, 1884.passwd");
  CHECK(choose_user_item(two, "1884.passwd").value() == "1884.passwd");
  CHECK_FALSE(choose_user_item(two, "acl").has_value());
  const Config own = with_listeners({"mqtt://192.0.2.1:1883?auth.password_file=/b"});
  CHECK_FALSE(choose_user_item(own, "").has_value());
}

TEST_CASE("the first user comes with what changes for anonymous clients") {
  Config config;
  config.auth.anonymous = "true";
  const std::string notes = join(first_user_notes(config), "\n");
  CHECK(notes.find("needs the right password") != std::string::npos);
  CHECK(notes.ends_with("set auth.anonymous to false"));
  config.auth.anonymous = "false";
  CHECK(join(first_user_notes(config)) ==
        "clients without a user name are still refused (auth.anonymous)");
}
