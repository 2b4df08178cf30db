#include "broker/diagnostics/rule_preview.hpp"

#include "base/fmt.hpp"
#include "tests/unit/broker/fixture.hpp"
#include "tests/unit/broker/packets.hpp"

#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <random>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

using namespace tandemq;

namespace {

using Texts = std::vector<std::string>;
using Outcomes = std::map<std::string, std::string>;  // By "CLIENT FILTER".

std::shared_ptr<const Acl> compiled(const std::string& text) {
  auto acl = Acl::parse(text);
  REQUIRE_MESSAGE(acl.has_value(), text);
  return std::make_shared<const Acl>(std::move(*acl));
}

Policy ruled(const std::string& text) {
  return {Anonymous::everywhere, {}, compiled(text)};
}

// A preview of the fixture's sessions, with the rules that it refers to.
struct Previewed {
  Previewed(
      Fixture& fixture, Access draft, std::function<bool()> is_late = [] { return false; })
      : before(fixture.context().policy.access),
        after(std::move(draft)),
        preview(*before, after, std::move(is_late)) {
    for (std::uint64_t next = UINT64_MAX; next != 0;)
      preview.add_published(fixture.context().telemetry.history.page_published(next, 100));
    for (SubscriptionCursor cursor; !cursor.session.done; ++pages)
      for (const RightsHolder& holder : list_rights_holders(fixture.context(), cursor))
        preview.add(holder);
  }

  // Returns the effect on each affected subscription.
  [[nodiscard]] Outcomes effects() const {
    Outcomes all;
    for (std::size_t i = 0; i < kRuleEffects; ++i)
      for (const RuleExample& example : preview.total(static_cast<RuleEffect>(i)).examples)
        if (!example.filter.empty())
          all[example.client_id + " " + example.filter] = name(static_cast<RuleEffect>(i));
    return all;
  }

  std::shared_ptr<const Access> before;
  Access after;
  RulePreview preview;
  std::size_t pages = 0;
};

// A broker with random clients and rules, which learns what each subscription receives by
// publishing to every topic that the rules and filters can tell apart.
class Plant {
 public:
  explicit Plant(std::uint32_t seed)
      : random_(seed),
        has_dead_letters_(seed % 4 == 0),
        config_(config_with(seed % 3 == 0)),
        fixture_(config_, policy_),
        publisher_(join(v5("publisher"), 0)) {
    policy_.uses_http = seed % 5 == 0;  // Then offline clients may have roles.
    if (has_dead_letters_) policy_.dead_letter_topic = "a";
    policy_.listeners.resize(2);
    if (config_.listeners[1].auth.acl_file) policy_.listeners[1].acl = compiled(edit(own_rules_));
    for (const char* const id : {"a", "b", "c", "unsafe+"}) add_client(id);
    apply();
  }

  // Makes a random change, and returns its preview and its real effects.
  std::pair<Outcomes, Outcomes> change() {
    const bool is_own = policy_.listeners[1].acl.has_value() && one_in(3);
    draft_ = edit(is_own ? own_rules_ : main_rules_);
    const Previewed previewed(fixture_, with_draft_rules(*fixture_.context().policy.access, config_,
                                                         is_own ? "own" : "", compiled(draft_)));
    REQUIRE(previewed.preview.unchecked() == 0);
    if (is_own)
      policy_.listeners[1].acl = compiled(draft_);
    else
      policy_.acl = compiled(draft_);
    TopicsByKey before = received_;
    apply();
    Outcomes real;
    for (const std::string& key : keys_)
      if (before[key] != received_[key]) real[key] = compare(before[key], received_[key]);
    return {previewed.effects(), real};
  }

  [[nodiscard]] const std::string& draft() const { return draft_; }

 private:
  using Topics = std::set<std::string>;
  using TopicsByKey = std::map<std::string, Topics>;
  using Rules = std::vector<std::pair<std::size_t, std::string>>;  // A section and a line.

  static Config config_with(bool own_rules) {
    Config config = quiet();
    config.mqtt.queue_qos0 = true;
    config.listeners.resize(2);
    if (own_rules) config.listeners[1].auth.acl_file = "own";
    return config;
  }

  static std::string compare(const Topics& before, const Topics& after) {
    if (before.empty() || after.empty()) return after.empty() ? "stops" : "starts";
    if (std::ranges::includes(before, after)) return "less";
    return std::ranges::includes(after, before) ? "more" : "differs";
  }

  bool one_in(std::size_t count) { return random_() % count == 0; }
  std::string pick(const Texts& all) { return all[random_() % all.size()]; }

  // Returns a filter of up to two levels before "#". A dead letter's has one after its prefix.
  std::string random_filter(const Texts& levels) {
    std::string filter = has_dead_letters_ && one_in(3) ? "a/+/" : "";
    if (one_in(5)) return filter + "#";
    filter += one_in(10) ? "$x" : pick(levels);
    if (!has_dead_letters_ && one_in(2)) filter += "/" + pick(levels);
    return one_in(2) ? filter + "/#" : filter;
  }

  std::string edit(Rules& rules) {
    const Texts sections = {"", "role r\n", "group g\nmember a\n", "user a\n", "user b\nroles r\n"};
    while (!rules.empty() && one_in(2))
      rules.erase(rules.begin() + static_cast<std::ptrdiff_t>(random_() % rules.size()));
    do {
      const bool is_pattern = one_in(2);
      const std::string kind =
          pick({"read", "read", "read", "read", "readwrite", "write", "deny", "deny", "subscribe"});
      const std::string filter =
          random_filter(is_pattern ? Texts{"a", "+", "+", "%c", "%u"} : Texts{"a", "b", "+"});
      rules.emplace_back(random_() % sections.size(),
                         fmt::format("{} {} {}\n", is_pattern ? "pattern" : "topic", kind, filter));
    } while (rules.size() < 6);
    std::string text;
    for (std::size_t i = 0; i < sections.size(); ++i) {
      text += sections[i];
      for (const auto& [section, line] : rules)
        if (section == i) text += line;
    }
    return text;
  }

  Client& join(mqtt::Connect packet, std::uint16_t listener) {
    Origin origin;
    origin.admin = listener == 0;
    origin.listener_number = listener;
    Client& client = fixture_.open(origin);
    client.send(std::move(packet));
    REQUIRE(client.take<mqtt::Connack>().reason == mqtt::ReasonCode::success);
    return client;
  }

  // An offline client has one subscription, so the length of its queue shows what that receives.
  void add_client(const std::string& id) {
    const bool is_offline = one_in(3);
    mqtt::Connect packet = v5(id, is_offline ? 3'600 : 0);
    if (!one_in(4)) packet.user_name = pick({"a", "b"});
    Client& client = join(std::move(packet), one_in(2) ? std::uint16_t{1} : std::uint16_t{2});
    for (int i = 0; i < (is_offline ? 1 : 4); ++i) {
      std::string filter = random_filter({"a", "b", "c", "+", "+"});
      if (one_in(4)) filter = fmt::format("$share/g{}/{}", keys_.size(), filter);
      if (std::ranges::count(keys_, id + " " + filter) > 0) continue;
      keys_.push_back(id + " " + filter);
      REQUIRE(client.subscribe(entry(filter), static_cast<std::uint32_t>(keys_.size())) ==
              mqtt::ReasonCode::success);
    }
    if (is_offline) {
      client.disconnect();
      offline_[id] = keys_.back();
      return;
    }
    connected_.push_back(&client);
    if (!one_in(3)) return;
    auto& login = fixture_.context().clients.connections.find(client.id())->login;
    login = std::make_unique<LoginDetails>();
    login->roles = {"r"};
  }

  // "z" stands for all levels that no rule or filter names.
  [[nodiscard]] Texts all_topics() const {
    Texts topics;
    for (const std::string first : {"a", "b", "c", "z", "$x", "$z"}) {
      topics.push_back(first);
      for (const std::string& second : has_dead_letters_ ? Texts{"z"} : Texts{"a", "b", "c", "z"}) {
        topics.push_back(first + "/" + second);
        if (!has_dead_letters_) topics.push_back(first + "/" + second + "/z");
      }
    }
    for (int depth = 0; has_dead_letters_ && depth < 2; ++depth)
      for (const std::string& original : Texts(topics))
        if (std::ranges::count(topics, "a/z/" + original) == 0) topics.push_back("a/z/" + original);
    return topics;
  }

  void apply() {
    fixture_.primary().broker().reload(config_, std::make_shared<const Access>(policy_),
                                       fixture_.now, fixture_.primary().effects());
    received_.clear();
    std::map<std::string, std::size_t> queued;
    const auto has_grown = [&](const std::string& id) {
      const std::size_t size = fixture_.state().find_session(id)->outgoing.size();
      return std::exchange(queued[id], size) != size;
    };
    for (const auto& [id, key] : offline_) has_grown(id);
    fixture_.batch([&] {
      for (const std::string& topic : all_topics()) {
        publisher_.publish(topic, "x");
        for (const auto& [id, key] : offline_)
          if (has_grown(id)) received_[key].insert(topic);
      }
    });
    for (Client* const client : connected_)
      for (const mqtt::Packet& packet : client->drain()) {
        const auto& copy = std::get<mqtt::Publish>(packet);
        const auto identifier = copy.properties.number(mqtt::PropertyId::subscription_identifier);
        received_[keys_.at(identifier.value() - 1)].emplace(copy.topic);
      }
  }

  std::mt19937 random_;
  const bool has_dead_letters_;
  Config config_;
  Policy policy_{Anonymous::everywhere, {}, {}};
  Fixture fixture_;
  Client& publisher_;
  Rules main_rules_;
  Rules own_rules_;  // The rules of the second listener.
  std::string draft_;
  Texts keys_;  // "CLIENT FILTER"; the Subscription Identifier is the index plus 1.
  std::vector<Client*> connected_;
  std::map<std::string, std::string> offline_;  // The key of each offline client's subscription.
  TopicsByKey received_;
};

}  // namespace

TEST_CASE("the preview of 1,000 random rule changes equals what messages then do") {
  std::map<std::string, int> seen;
  for (std::uint32_t seed = 1; seed <= 100; ++seed) {
    Plant plant(seed);
    for (int step = 0; step < 10; ++step) {
      const auto both = plant.change();
      std::string listed;
      for (const auto& [key, effect] : both.first)
        listed += "preview: " + key + " " + effect + "\n";
      for (const auto& [key, effect] : both.second) {
        listed += "real: " + key + " " + effect + "\n";
        ++seen[effect];
      }
      INFO("seed ", seed, ", step ", step, "\n", plant.draft(), listed);
      REQUIRE((both.first == both.second));
    }
  }
  for (const char* const effect : {"stops", "less", "differs", "more", "starts"})
    CHECK_MESSAGE(seen[effect] >= 3, std::string(effect));
}

TEST_CASE("a preview counts subscriptions and clients across pages, and keeps a few examples") {
  Fixture fixture;
  Client& many = fixture.join(v5("many"));
  for (int packet = 1; packet <= 10; ++packet) {
    mqtt::Subscribe subscribe{static_cast<std::uint16_t>(packet), {}, {}};
    for (int i = 0; i < 100; ++i)
      subscribe.entries.push_back(entry(fmt::format("secret/{}/{}", packet, i)));
    many.send(subscribe);
    fixture.advance(1ms);
  }
  fixture.join(v5("one")).subscribe("secret/#");
  fixture.join(v5("a/b")).subscribe("#");
  const Access draft(ruled("pattern read %c/#\n"));
  const Previewed previewed(fixture, draft);
  CHECK(previewed.pages == 2);
  CHECK(previewed.preview.summary(RuleEffect::stops) ==
        "1,001 subscriptions of 2 clients would stop receiving.");
  CHECK(previewed.preview.total(RuleEffect::stops).examples.size() == RulePreview::kExamplesMax);
  CHECK(previewed.preview.summary(RuleEffect::less) ==
        "1 subscription of 1 client would receive fewer topics.");
  CHECK(previewed.preview.checked() == 1'002);
  CHECK(Previewed(fixture, draft, [] { return true; }).preview.unchecked() == 1'002);
}

TEST_CASE("a preview names the wills and the recent publishers that lose their right") {
  Fixture fixture(quiet(), ruled("topic #\n"));
  Client& press = fixture.join(with_will(v5("press"), will("state/press", "gone")));
  for (const char* const topic : {"hall/1", "hall/1", "yard/1"}) press.publish(topic, "x");
  const Previewed previewed(fixture, Access(ruled("topic yard/#\n")));
  const auto& refused = previewed.preview.total(RuleEffect::publish_refused);
  REQUIRE(refused.count == 1);
  CHECK(refused.examples.front().topic == "hall/1");
  CHECK(previewed.preview.summary(RuleEffect::will_refused) ==
        "1 will of 1 client would no longer be published.");
}

TEST_CASE("a preview knows that a birth certificate needs the right to read the birth") {
  const std::string certificates = "topic read $sparkplug/#\n";
  Fixture fixture(quiet(), ruled(certificates + "topic read spBv1.0/hall/#\n"));
  fixture.join(v5("host")).subscribe("$sparkplug/#");
  const Previewed previewed(fixture, Access(ruled(certificates)));
  CHECK((previewed.effects() == Outcomes{{"host $sparkplug/#", "stops"}}));
}

TEST_CASE("rules that intersect in too many ways leave a subscription unchecked") {
  Fixture fixture;
  fixture.join(v5("all")).subscribe("#");
  const std::string level(200, 'x');
  std::string rules;
  for (int i = 0; i < 100; ++i)
    rules += fmt::format("topic read {0}{1}/+\ntopic deny +/{0}{1}\n", level, i);
  const Previewed previewed(fixture, Access(ruled(rules)));
  CHECK(previewed.preview.unchecked() == 1);
  CHECK(previewed.preview.checked() == 0);
}
