#include "diagnostics/topic_branches.hpp"

#include "tests/broker/lab.hpp"

namespace tandemq {
namespace {

void retain(Client& publisher, std::string_view topic) {
  mqtt::Publish packet;
  packet.topic = topic;
  packet.payload = "1";
  packet.retain = true;
  publisher.publish(std::move(packet));
}

std::vector<std::string> names_of(const std::vector<TopicBranch>& branches) {
  std::vector<std::string> names;
  for (const TopicBranch& one : branches)
    names.push_back(one.topic + (one.retained ? "!" : "") + (one.has_more ? "/" : ""));
  return names;
}

}  // namespace

TEST_CASE("topics are found level by level, by their retained messages and by what comes now") {
  Lab lab;
  Client& publisher = lab.join(v5("p"));
  for (const char* topic : {"a", "a/b", "a/b/c", "a/b/d", "a/e", "a b", "f/g/h"})
    retain(publisher, topic);
  const BrokerContext& context = lab.context();
  using Names = std::vector<std::string>;
  CHECK(names_of(list_branches(context, "", 100)) == Names{"a!/", "a b!", "f/"});
  CHECK(names_of(list_branches(context, "a", 100)) == Names{"a/b!/", "a/e!"});
  CHECK(names_of(list_branches(context, "a/b", 100)) == Names{"a/b/c!", "a/b/d!"});
  CHECK(names_of(list_branches(context, "f", 100)) == Names{"f/g/"});
  CHECK(names_of(list_branches(context, "", 2)) == Names{"a!/", "a b!"});
  CHECK(list_branches(context, "x", 100).empty());
  CHECK(list_branches(context, "a/b/c", 100).empty());

  lab.context().telemetry.topic_meter.begin();
  publisher.publish("a/b/c", "123");
  publisher.publish("a/new", "12345");
  const auto first = list_branches(context, "", 100);
  CHECK(first[0].messages == 2);
  CHECK(first[0].bytes == 8);
  CHECK(first[0].last == lab.now);
  CHECK(names_of(list_branches(context, "a", 100)) == Names{"a/b!/", "a/e!", "a/new"});
}

TEST_CASE("a branch with very many topics costs one look") {
  Lab lab;
  Client& publisher = lab.join(v5("p"));
  for (int i = 0; i < 5'000; ++i) retain(publisher, "many/" + std::to_string(i));
  retain(publisher, "next");
  const auto branches = list_branches(lab.context(), "", 2);
  CHECK(names_of(branches) == std::vector<std::string>{"many/", "next!"});
}

}  // namespace tandemq
