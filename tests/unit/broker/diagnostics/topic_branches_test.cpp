#include "broker/diagnostics/topic_branches.hpp"

#include "broker/step.hpp"
#include "tests/unit/broker/fixture.hpp"

#include <map>
#include <memory>
#include <string>
#include <vector>

namespace tandemq {
namespace {

using Names = std::vector<std::string>;

struct WatchedFixture {
  void watch() {
    begin_topic_watch(fixture.context(), std::make_shared<TopicWatch>(), fixture.now);
  }
  void retain(std::string_view topic, std::string_view payload = "1") {
    publisher.publish(retained(topic, payload));
  }
  TopicChanges poll(TopicView& view) { return view.poll(fixture.context(), fixture.now); }
  // Returns the children, with '!' for a retained message and '/' for topics below.
  Names list(const std::string& start, std::size_t limit = 100) {
    TopicView view({start}, limit, false);
    Names names;
    for (const TopicBranch& branch : poll(view).rows)
      names.push_back(branch.topic + (branch.retained ? "!" : "") + (branch.has_more ? "/" : ""));
    return names;
  }

  Fixture fixture;
  Client& publisher = fixture.join(v5("p"));
};

}  // namespace

TEST_CASE("topics are found level by level, by their retained messages and by what comes now") {
  WatchedFixture watched;
  for (const char* topic : {"a", "a/b", "a/b/c", "a/b/d", "a/e", "a b", "f/g/h", "$own/x"})
    watched.retain(topic);
  watched.watch();
  CHECK(watched.list("") == Names{"$own/", "a!/", "a b!", "f/"});
  CHECK(watched.list("a/") == Names{"a/b!/", "a/e!"});
  CHECK(watched.list("a/b/") == Names{"a/b/c!", "a/b/d!"});
  CHECK(watched.list("f/") == Names{"f/g/"});
  CHECK(watched.list("a", 2) == Names{"a!/", "a b!"});
  CHECK(watched.list("x/").empty());
  CHECK(watched.list("a/b/c/").empty());
  watched.publisher.publish("a/c", "1");
  CHECK(watched.list("a/") == Names{"a/b!/", "a/c", "a/e!"});
  CHECK(watched.list("a/c") == Names{"a/c", "a/e!"});
}

TEST_CASE("empty levels are children like others") {
  WatchedFixture watched;
  watched.retain("/a");
  watched.watch();
  watched.publisher.publish("//", "1");
  CHECK(watched.list("") == Names{"/"});
  CHECK(watched.list("/") == Names{"//", "/a!"});
  CHECK(watched.list("//") == Names{"//"});
}

TEST_CASE("a view reports only changes, and values only on request") {
  WatchedFixture watched;
  watched.retain("hall/old", "kept");
  watched.watch();
  watched.publisher.publish("hall/t", "21");
  TopicView view({"hall/"}, 100, true);
  TopicChanges changes = watched.poll(view);
  REQUIRE(changes.rows.size() == 2);
  CHECK(changes.rows[0].value.value() == "kept");
  CHECK(changes.rows[1].value.value() == "21");
  CHECK(changes.listings.at(0).names == Names{"old", "t"});
  CHECK(watched.poll(view).rows.empty());

  watched.publisher.publish("hall/old", "newer");
  watched.publisher.publish("elsewhere", "x");
  changes = watched.poll(view);
  REQUIRE(changes.rows.size() == 1);
  CHECK(changes.rows[0].value.value() == "newer");
  CHECK(changes.rows[0].retained);
  CHECK(changes.listings.empty());

  TopicView without({"hall/"}, 100, false);
  const TopicBranch row = watched.poll(without).rows.at(0);
  CHECK(row.payload_bytes == 5);
  CHECK_FALSE(row.value.has_value());
}

TEST_CASE("a slow topic has its exact rate, and a steady branch is not reported again") {
  WatchedFixture watched;
  watched.watch();
  TopicView view({""}, 100, true);
  std::map<std::string, TopicBranch> rows;
  int late_branch_rows = 0;
  for (int second = 0; second <= 60; ++second) {
    if (second % 20 == 0) watched.publisher.publish("slow", "1");
    for (int i = 0; i < 4; ++i) watched.publisher.publish("busy/t", "1");
    for (const TopicBranch& row : watched.poll(view).rows) {
      rows[row.topic] = row;
      if (row.topic == "busy" && second > 5) ++late_branch_rows;
    }
    watched.fixture.advance(1s);
  }
  CHECK(rows["slow"].per_s == doctest::Approx(0.05));
  CHECK(rows["busy"].per_s == doctest::Approx(4));
  CHECK(rows["busy"].is_busy);
  CHECK(late_branch_rows == 0);
  watched.fixture.advance(60s);
  const TopicChanges quiet_now = watched.poll(view);
  REQUIRE(quiet_now.rows.size() == 2);
  CHECK_FALSE(quiet_now.rows[0].is_busy);
  CHECK(quiet_now.rows[1].per_s == doctest::Approx(0));
}

TEST_CASE("a large branch is counted and listed in parts, and a deleted topic makes room") {
  WatchedFixture watched;
  watched.fixture.batch([&] {
    for (int i = 1'000; i < 2'000; ++i)
      watched.publisher.send(retained("many/" + std::to_string(i), "1"));
  });
  watched.watch();
  TopicView view({"", "many/1500"}, 2, false);
  TopicChanges changes = watched.poll(view);
  CHECK(changes.is_complete);
  CHECK(changes.rows.at(0).retained_below.value() == 1'000);
  CHECK(changes.listings.at(1).names == Names{"1500", "1501"});
  CHECK(changes.listings.at(1).next.value() == "1502");

  Step step(watched.fixture.context(), watched.fixture.now, watched.fixture.primary().effects());
  step.apply(RetainedCleared{"many/1500"});
  watched.fixture.settle();
  changes = watched.poll(view);
  CHECK(changes.listings.at(0).names == Names{"1501", "1502"});
  CHECK(changes.rows.at(0).topic == "many/1502");
}

}  // namespace tandemq
