#include "base/text.hpp"
#include "cli/command_line.hpp"

#include <map>
#include <string>

#include <doctest/doctest.h>

using namespace tandemq;

TEST_CASE("the words of other tools lead to the right command") {
  const std::map<std::string, std::string> guesses = {
      {"user add anna", "passwd set"},
      {"passwd alice", "passwd set"},
      {"backup /mnt/nas", "backup create"},
      {"client meter7", "clients show"},
      {"retained hall/door", "retained get"},
      {"queue historian", "queue peek"},
      {"client queue historian", "queue peek"},
      {"sessions queued historian", "queue peek"},
      {"client subscriptions meter7", "subscriptions list"},
      {"client queue", "clients show"},
      {"passwd admin secret", "passwd set"},
      {"users", "passwd list"},
      {"user rm anna", "passwd delete"},
      {"add-user", "passwd set"},
      {"createClient", "passwd set"},
      {"listClients", "clients list"},
      {"change password", "passwd set"},
      {"pub t x", "publish"},
      {"sub t", "subscribe"},
      {"subs", "subscriptions list"},
      {"cert list", "tls list"},
      {"certs", "tls list"},
      {"cert renew", "tls issue"},
      {"reload", "config reload"},
      {"acl reload", "config reload"},
      {"acl list", "acl show"},
      {"client disconnect x", "clients kick"},
      {"clients kik", "clients kick"},
      {"connections", "clients list"},
      {"retained clear t", "retained delete"},
      {"queue clear x", "queue purge"},
      {"bridges", "bridge list"},
      {"bridge status", "bridge list"},
      {"bridge stop west", "bridge pause"},
      {"stop bridge west", "bridge pause"},
      {"start", "systemctl start tandemq"},
      {"stop broker", "systemctl stop tandemq"},
      {"logs", "events"},
      {"stats", "status"},
      {"settings", "config show"},
      {"config check", "tandemqd --check-config"},
  };
  for (const auto& guess : guesses) {
    INFO(guess.first);
    const Result<Request> request = parse_request(split_words(guess.first));
    REQUIRE_FALSE(request.has_value());
    CHECK(request.error().text.find("Did you mean '" + guess.second + "'?") != std::string::npos);
    CHECK(request.error().text == unknown_command_error(split_words(guess.first)));
  }
}

TEST_CASE("the first hint also says how to give the arguments") {
  for (const char* const typed : {"pub -t hall/door -m open -r", "sub -t hall/#", "kick saw"}) {
    INFO(typed);
    const Result<Request> request = parse_request(split_words(typed));
    REQUIRE_FALSE(request.has_value());
    CHECK(request.error().text.find("? Usage: tandemqctl ") != std::string::npos);
  }
}

TEST_CASE("a password on the command line gets the advice to type it, and is not repeated") {
  for (const char* const typed :
       {"user add anna hunter2", "user add anna --password hunter2", "passwd set anna hunter2",
        "passwd set anna --password=hunter2", "passwd set anna -p hunter2"}) {
    INFO(typed);
    const Result<Request> request = parse_request(split_words(typed));
    REQUIRE_FALSE(request.has_value());
    CHECK(request.error().text.find("terminal or the standard input.") != std::string::npos);
    CHECK(request.error().text.find("hunter2") == std::string::npos);
  }
}

TEST_CASE("a question about a user's rights leads from 'acl check' to 'acl test'") {
  for (const char* const typed :
       {"acl check anna publish hall/door", "acl check --user anna --topic hall/door",
        "acl check -u anna -t hall/door", "permission check anna hall/door"}) {
    INFO(typed);
    const Result<Request> request = parse_request(split_words(typed));
    REQUIRE_FALSE(request.has_value());
    CHECK(request.error().text.find("'acl test ACTION TOPIC --user=USER'") != std::string::npos);
  }
  CHECK(parse_request(split_words("acl test publish hall/door --user=anna")).has_value());
}

TEST_CASE("a single access rule on the command line gets the advice to edit all rules") {
  const Result<Request> request = parse_request(split_words("acl set anna read hall/#"));
  REQUIRE_FALSE(request.has_value());
  CHECK(request.error().text.starts_with("'acl set' replaces all rules."));
}

TEST_CASE("a task leads to a command that exists, and other words lead to none") {
  for (const std::string& task : split_words("adduser deluser debug save ping failover ui migrate"))
    CHECK(find_command(command_by_meaning({task})) != nullptr);
  CHECK(command_by_meaning({"-"}).empty());
  CHECK(command_by_noun({"dance"}).empty());
}
