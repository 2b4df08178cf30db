// Random scripts of workers in two shared groups. After every action, no worker may have a free
// window while another member holds an unsent job that it may receive.
#include "storage/store/bodies.hpp"
#include "tests/unit/broker/fixture.hpp"

#include <algorithm>
#include <array>
#include <deque>
#include <map>
#include <optional>
#include <random>
#include <set>
#include <string>
#include <utility>

using namespace tandemq;
using mqtt::PacketType;
using mqtt::PropertyId;
using mqtt::QoS;

namespace {

// The Subscription Identifier of a group is its index plus one.
constexpr std::array<const char*, 2> kGroupFilters = {"$share/g/t/+", "$share/h/t/#"};
constexpr std::size_t kLargeJobBytes = 200;

struct GroupWorker {
  std::string name;  // The access rules deny it the topic t/NAME.
  bool persistent = false;
  bool refuses_large = false;
  std::uint32_t window = 0;
  Client* client = nullptr;             // Null while it is offline.
  std::map<std::size_t, int> granted;   // The QoS of each of its groups.
  std::deque<mqtt::Ack> pending_acks;   // The acknowledgements that it has yet to send.
  std::map<std::size_t, int> received;  // The first job of each group in the current action.
  std::set<std::uint16_t> in_window;    // The ids of this connection's unfinished PUBLISH packets.
};

class WorkScript {
 public:
  explicit WorkScript(std::uint32_t seed)
      : random_(seed), members_leave_(seed % 3 != 0), fixture_(config(seed), policy()) {
    publisher_ = &fixture_.join(v5("publisher"));
    for (std::size_t i = 0; i < workers_.size(); ++i) workers_[i].name = "w" + std::to_string(i);
  }

  void run() {
    for (int action = 0; action < 300; ++action) {
      INFO("action ", action);
      act(workers_[below(workers_.size())]);
      settle();
      for (const GroupWorker& worker : workers_) check_rule(worker);
    }
    for (GroupWorker& worker : workers_) {
      if (worker.client == nullptr) connect(worker);
      settle();
    }
    while (fixture_.state().inflight_count() > 0)
      for (GroupWorker& worker : workers_) acknowledge(worker);
    CHECK(fixture_.state().queued_count() == 0);
    CHECK(owed_.size() <= excused_ + lost_count());
  }

 private:
  using Job = std::pair<std::size_t, int>;  // The group, and the number of the message.

  static Config config(std::uint32_t seed) {
    Config config = quiet();
    if (seed % 2 == 0) config.memory.message_cache_bytes = 1;
    return config;
  }

  static Policy policy() {
    const auto rules = Acl::parse("topic readwrite #\npattern deny t/%c\n");
    return {Anonymous::everywhere, {}, std::make_shared<const Acl>(*rules)};
  }

  std::size_t below(std::size_t limit) { return random_() % limit; }
  int random_qos() { return below(8) == 0 ? 0 : 1 + static_cast<int>(below(2)); }

  void act(GroupWorker& worker) {
    const std::size_t choice = below(100);
    if (choice < 40) return publish_job();
    if (choice < 45) return void(publisher_->publish("own/" + worker.name, "0", 1));
    if (choice < 49) return fixture_.advance(2s);
    if (choice < 50 && members_leave_) return restart();
    if (worker.client == nullptr) return connect(worker);
    if (choice < 58) return subscribe(worker, below(kGroupFilters.size()));
    if (choice < 93 || !members_leave_) return acknowledge(worker);
    if (choice < 98) {
      worker.client->lose();
      return forget_connection(worker);
    }
    const std::size_t group = below(kGroupFilters.size());
    worker.client->unsubscribe(kGroupFilters[group]);
    worker.granted.erase(group);
  }

  void publish_job() {
    fixture_.advance(1ms);
    settle();
    std::string payload = std::to_string(++last_job_);
    if (below(6) == 0) payload.resize(kLargeJobBytes, ' ');
    auto job = message("t/w" + std::to_string(below(12)), payload, random_qos());
    const bool expires = below(8) == 0;
    if (expires) job.properties.add(PropertyId::message_expiry_interval, 3U);
    for (const GroupWorker& worker : workers_)
      for (const auto& [group, qos] : worker.granted)
        if (qos > 0 && job.qos != QoS::at_most_once && !expires &&
            may_receive(worker, job.topic, payload))
          owed_.emplace(group, last_job_);
    publisher_->publish(std::move(job));
  }

  void connect(GroupWorker& worker) {
    if (!worker.persistent) worker.persistent = below(2) == 0;
    worker.window = 1 + static_cast<std::uint32_t>(below(3));
    worker.refuses_large = below(3) == 0;
    auto packet = with(v5(worker.name, worker.persistent ? 100'000 : 0),
                       PropertyId::receive_maximum, worker.window);
    if (worker.refuses_large) packet.properties.add(PropertyId::maximum_packet_size, 150U);
    worker.client = &fixture_.join(std::move(packet));
    if (worker.client->connack.session_present) return;
    worker.client->subscribe("own/" + worker.name, 1);
    subscribe(worker, 0);
  }

  void subscribe(GroupWorker& worker, std::size_t group) {
    worker.granted[group] = random_qos();
    worker.client->subscribe(entry(kGroupFilters[group], worker.granted[group]),
                             static_cast<std::uint32_t>(group + 1));
  }

  static void forget_connection(GroupWorker& worker) {
    worker.client = nullptr;
    worker.pending_acks.clear();
    worker.in_window.clear();
    if (!worker.persistent) worker.granted.clear();
  }

  void restart() {
    excused_ += lost_count();
    for (GroupWorker& worker : workers_) {
      if (worker.client != nullptr && !worker.persistent) excused_ += queue_of(worker).size();
      forget_connection(worker);
    }
    fixture_.restart();
    publisher_ = &fixture_.join(v5("publisher"));
  }

  // A hand-over appends old jobs to new ones, so the order is checked only if no member leaves.
  void acknowledge(GroupWorker& worker) {
    if (worker.pending_acks.empty()) return;
    std::map<std::size_t, std::optional<int>> expected;
    if (!members_leave_ && queue_of(worker).queued_count() == 0)
      for (const auto& membership : worker.granted)
        expected[membership.first] = oldest_job_for(worker, membership.first);
    worker.received.clear();
    const mqtt::Ack next = worker.pending_acks.front();
    if (next.type != PacketType::pubrec) worker.in_window.erase(next.packet_id);
    worker.client->send(next);
    worker.pending_acks.pop_front();
    settle();
    for (const auto& received : worker.received)
      if (expected.contains(received.first)) CHECK(expected[received.first] == received.second);
  }

  void settle() {
    fixture_.advance(0ms);
    for (GroupWorker& worker : workers_)
      if (worker.client != nullptr)
        for (const mqtt::Packet& packet : worker.client->drain()) receive(worker, packet);
  }

  void receive(GroupWorker& worker, const mqtt::Packet& packet) {
    if (const auto* release = std::get_if<mqtt::Ack>(&packet))
      return worker.pending_acks.push_back(ack(PacketType::pubcomp, release->packet_id));
    const auto& publish = std::get<mqtt::Publish>(packet);
    const bool is_qos2 = publish.qos == QoS::exactly_once;
    if (publish.qos != QoS::at_most_once) {
      worker.pending_acks.push_back(
          ack(is_qos2 ? PacketType::pubrec : PacketType::puback, publish.packet_id));
      CHECK(worker.in_window.insert(publish.packet_id).second);
    }
    CHECK(worker.in_window.size() <= worker.window);
    const auto identifier = publish.properties.number(PropertyId::subscription_identifier);
    if (!identifier) return;
    const Job job{*identifier - 1, std::stoi(publish.payload)};
    CHECK(may_receive(worker, publish.topic, publish.payload));
    if (!publish.dup) CHECK_FALSE(sent_exactly_once_.contains(job));
    if (is_qos2) sent_exactly_once_.insert(job);
    owed_.erase(job);
    worker.received.insert(job);
  }

  static bool may_receive(const GroupWorker& worker, const std::string& topic,
                          const std::string& payload) {
    return topic != "t/" + worker.name &&
           !(worker.refuses_large && payload.size() == kLargeJobBytes);
  }

  const Outgoing& queue_of(const GroupWorker& worker) const {
    return fixture_.state().find_session(worker.name)->outgoing;
  }

  // Returns the oldest unsent job in the queues of the other members that the worker may take.
  std::optional<int> oldest_job_for(const GroupWorker& worker, std::size_t group) const {
    const auto share = fixture_.state().subscriptions().shared_key(kGroupFilters[group]);
    std::optional<int> oldest;
    for (const GroupWorker& holder : workers_) {
      if (&holder == &worker || !holder.granted.contains(group)) continue;
      const Outgoing& queue = queue_of(holder);
      for (std::size_t i = queue.inflight_count(); i < queue.size(); ++i) {
        const Delivery delivery = queue[i];
        if (delivery.share != share || delivery.expired_at(fixture_.now)) continue;
        if (worker.granted.at(group) == 0 && delivery.qos != QoS::at_most_once) continue;
        const MessageRef job =
            delivery.on_disk() ? read_bodies(fixture_.store(), {delivery.message_id()}).bodies.at(0)
                               : delivery.message();
        const int number = std::stoi(job->payload);
        if (may_receive(worker, job->topic, job->payload))
          oldest = std::min(oldest.value_or(number), number);
      }
    }
    return oldest;
  }

  void check_rule(const GroupWorker& worker) const {
    if (worker.client == nullptr || worker.in_window.size() == worker.window) return;
    INFO(worker.name);
    REQUIRE(queue_of(worker).queued_count() == 0);
    for (const auto& membership : worker.granted)
      REQUIRE(oldest_job_for(worker, membership.first).value_or(0) == 0);
  }

  std::uint64_t lost_count() {
    return fixture_.drops(DropReason::session_ended) +
           fixture_.drops(DropReason::packet_too_large) +
           fixture_.drops(DropReason::not_authorized);
  }

  std::mt19937 random_;
  const bool members_leave_;
  Fixture fixture_;
  Client* publisher_ = nullptr;
  std::array<GroupWorker, 5> workers_;
  int last_job_ = 0;
  std::set<Job> owed_;  // The jobs that a member could receive, until one has.
  std::set<Job> sent_exactly_once_;
  std::uint64_t excused_ = 0;  // The drops before restarts, and the clean sessions' messages then.
};

}  // namespace

TEST_CASE("no member of a group is idle while another holds an unsent job that it may receive") {
  for (std::uint32_t seed = 0; seed < 24; ++seed) {
    INFO("seed ", seed);
    WorkScript(seed).run();
  }
}
