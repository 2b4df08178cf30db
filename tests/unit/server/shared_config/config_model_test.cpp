// A model of two nodes with a file of rights, one right a line. People edit the file on either node
// and run commands, a tool updates one node late, pulls are slow, nodes crash at each step of a
// change, lag, lose their disk and fail over, also by force. Two things must hold:
//
//   - A revoked right returns only through a rollback or `reload --force`.
//   - A reload that succeeds has applied the edit, or has reported the copy as outdated. Only
//     `config pull` by hand overwrites an edit that the node has not reported.
//
// A second model has a file that a tool owns; see ManagedModel.
//
// TANDEMQ_CONFIG_SEEDS sets the number of seeds.
#include "server/shared_config/local_copies.hpp"
#include "server/shared_config/managed_copies.hpp"

#include <algorithm>
#include <array>
#include <cstdlib>
#include <optional>
#include <random>
#include <set>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

namespace tandemq {
namespace {

using Rights = std::set<std::string>;

Rights rights_in(const ItemContent& content) {
  Rights rights;
  std::istringstream lines(*content);
  for (std::string line; std::getline(lines, line);) rights.insert(line);
  return rights;
}

struct ModelNode {
  struct Pull {
    ItemContent seen;
    ItemContent content;
  };
  ItemContent file;
  ConfigHistory log{ConfigSnapshot()};
  LocalCopies copies{};
  std::string saved{};         // config.bases
  std::optional<Pull> pull{};  // Offered, and not written yet.
  ItemContent late{};          // The content that the tool will write here.
};

struct Totals {
  unsigned commits = 0;
  unsigned refusals = 0;
  unsigned pulls = 0;
};

class Model {
 public:
  Model(unsigned seed, Totals& totals) : random_(seed), totals_(totals) {
    for (ModelNode& node : nodes_) node.file = make_content("r0\n");
    commit({{"acl", primary().file}}, true);
    for (ModelNode& node : nodes_) review(node), node.saved = node.copies.to_text();
  }

  void step() {
    ModelNode& node = nodes_.at(below(2));
    const unsigned what = below(100);
    if (what < 18) return write(node, changed(node.file));
    if (what < 38) return reload(node, false);
    if (what < 40) return reload(node, true);
    if (what < 50) return void(commit({{"acl", changed(primary().log.content("acl"))}}, false));
    if (what < 53) return roll_back();
    if (what < 65) return begin_pull(node, below(4) == 0);
    if (what < 77) return end_pull(node);
    if (what < 81) return run_tool();
    if (what < 85) return node.late ? (write(node, node.late), reload(node, false)) : void();
    if (what < 89) return crash(node);
    if (what < 91) return wipe_standby();
    if (what < 94) return fail_over();
    is_linked_ = !is_linked_;
    replicate();
  }

 private:
  unsigned below(std::size_t count) { return static_cast<unsigned>(random_() % count); }
  ModelNode& primary() { return nodes_.at(primary_); }
  ModelNode& standby() { return nodes_.at(1 - primary_); }

  // Grants a new right, or revokes one.
  ItemContent changed(const ItemContent& content) {
    Rights rights = rights_in(content);
    if (rights.empty() || below(2) == 0) {
      rights.insert("r" + std::to_string(++last_right_));
    } else {
      rights.erase(std::next(rights.begin(), below(rights.size())));
    }
    std::string text;
    for (const std::string& right : rights) text += right + "\n";
    return make_content(text);
  }

  // A tool that overwrites a newer file is an editor like any other, so here it no longer comes.
  static void write(ModelNode& node, ItemContent content) {
    node.file = std::move(content);
    node.late = nullptr;
  }

  static std::vector<LocalCopy> review(ModelNode& node) {
    std::vector<LocalCopy> all = {{"acl", "/acl", node.file, hash_of(node.file)}};
    node.copies.review(all, node.log);
    return all;
  }

  void replicate() {
    if (is_linked_ && below(4) != 0) standby().log = primary().log;
  }

  // Returns the version in force afterwards; no value if the change was refused or interrupted.
  std::optional<std::uint64_t> commit(const std::vector<ItemEdit>& all, bool may_restore) {
    ConfigHistory& log = primary().log;
    const auto edits = log.effective(all);
    if (!edits) return std::nullopt;
    if (edits->empty()) return log.number();
    const ConfigChange change = log.append(*edits, Instant{++now_ms_}, "", "");
    if (log.newest() != nullptr && below(20) == 0) {
      log = log.with({change.blocks, {}});
      return std::nullopt;
    }
    if (!may_restore) check_nothing_returns(rights_in(edits->front().content));
    log = log.with(change);
    ++totals_.commits;
    replicate();
    return log.number();
  }

  void check_nothing_returns(const Rights& next) {
    const ConfigHistory& log = primary().log;
    const Rights now = rights_in(log.content("acl"));
    for (const ConfigVersion& version : log.versions())
      for (const std::string& right : rights_in(*log.content(*version.find("acl"))))
        if (next.contains(right) && !now.contains(right)) FAIL(right, " has returned");
  }

  void reload(ModelNode& node, bool force) {
    const std::vector<LocalCopy> reviewed = review(node);
    const auto edits = edits_of(reviewed, node.log, force);
    if (node.log.newest() == nullptr) return;
    const bool is_sent = edits && (edits->empty() || &node == &primary() || is_linked_);
    const auto version = is_sent ? commit(*edits, force) : std::nullopt;
    if (version && below(10) == 0) return crash(node);
    if (version) {
      node.copies.note_committed(*edits, *version);
      const bool is_reported = reviewed.at(0).state == LocalCopy::State::outdated;
      const ConfigHistory& reference = edits->empty() ? node.log : primary().log;
      if (*reference.content("acl") != *node.file && !is_reported) FAIL("an edit was ignored");
    } else {
      ++totals_.refusals;
    }
    node.saved = node.copies.to_text();
  }

  void roll_back() {
    const ConfigHistory& log = primary().log;
    const ConfigVersion& version = log.versions().at(below(log.versions().size()));
    commit({{"acl", *log.content(*version.find("acl"))}}, true);
  }

  // A new pull begins only after the last one has ended, or was killed.
  static void begin_pull(ModelNode& node, bool by_hand) {
    node.pull.reset();
    const auto offered = node.copies.offer(review(node), node.log, by_hand);
    node.saved = node.copies.to_text();
    if (offered.empty()) return;
    if (!by_hand && offered.at(0).state != LocalCopy::State::outdated) FAIL("an edit is lost");
    node.pull = {node.file, node.log.content("acl")};
  }

  void end_pull(ModelNode& node) {
    const auto pull = std::exchange(node.pull, std::nullopt);
    if (!pull || *node.file != *pull->seen) return;
    write(node, pull->content);
    ++totals_.pulls;
    if (below(5) != 0) begin_pull(node, false);
  }

  // The same change for both nodes, if neither has an edit. The standby gets it later, or never.
  void run_tool() {
    const auto is_of_log = [&](const ModelNode& node) {
      return primary().log.last_with("acl", hash_of(node.file)) != nullptr;
    };
    if (*primary().file != *primary().log.content("acl") || !is_of_log(standby())) return;
    const std::uint64_t before = primary().log.number();
    write(primary(), changed(primary().file));
    reload(primary(), false);
    if (primary().log.number() != before) standby().late = primary().file;
  }

  static void crash(ModelNode& node) {
    node.copies = LocalCopies(node.saved);
    review(node);
  }

  void wipe_standby() {
    ModelNode& node = standby();
    node = {node.file};
    review(node);
  }

  // Without the link this is `promote --force`: the last versions are lost.
  void fail_over() {
    if (is_linked_) standby().log = primary().log;
    if (standby().log.newest() == nullptr) return;
    primary_ = 1 - primary_;
    standby().log = primary().log;
  }

  std::mt19937 random_;
  Totals& totals_;
  std::array<ModelNode, 2> nodes_;
  std::size_t primary_ = 0;
  bool is_linked_ = true;
  int last_right_ = 0;
  std::int64_t now_ms_ = 0;
};

// A Secret changes, often back to earlier content. Each node gets some of its contents, in order
// and up to two minutes late. Nodes crash, lag, lose their disk and fail over, also by force. The
// versions must follow the order of the Secret, and so neither flap nor bring a revoked right back.
// The last content must be in effect as soon as both nodes have it.
class ManagedModel {
 public:
  explicit ManagedModel(unsigned seed) : random_(seed) {
    secret_.push_back({now_, make_content("0")});
    append({{"acl", secret_.front().content}}, author_of(NodeChangeKind::start, "a"));
  }

  void step() {
    now_ += Milliseconds(1 + below(15'000));
    for (Pod& pod : pods_)
      while (pod.has + 1 < secret_.size() && secret_.at(pod.has + 1).at + 120s <= now_) ++pod.has;
    const std::size_t index = below(2);
    Pod& pod = pods_.at(index);
    const std::size_t what = below(100);
    if (what < 15) {
      const std::size_t content = below(2) == 0 ? below(3) : secret_.size() + 2;
      secret_.push_back({now_, make_content(std::to_string(content))});
    } else if (what < 35) {
      pod.has += below(secret_.size() - pod.has);
    } else if (what < 85) {
      poll(index);
    } else if (what < 89) {
      pod.copies = ManagedCopies(pod.saved);
    } else if (what < 92) {
      standby() = {standby().has};
    } else if (what < 96) {
      fail_over();
    } else {
      is_linked_ = !is_linked_;
    }
    if (is_linked_ && below(4) != 0) standby().log = log();
  }

  // Delivers the last content to both nodes, and returns the number of versions.
  std::uint64_t finish() {
    is_linked_ = true;
    for (std::size_t index = 0; index < 2; ++index) {
      pods_.at(index).has = secret_.size() - 1;
      standby().log = log();
      poll(index);
    }
    CHECK(*log().content("acl") == *secret_.back().content);
    return log().number();
  }

 private:
  struct Written {
    Instant at;
    ItemContent content;
  };
  struct Pod {
    std::size_t has = 0;  // The position of its file in `secret_`.
    ConfigHistory log{ConfigSnapshot()};
    ManagedCopies copies{};
    std::string saved{};
  };

  std::size_t below(std::size_t count) { return random_() % count; }
  ConfigHistory& log() { return pods_.at(primary_).log; }
  Pod& standby() { return pods_.at(1 - primary_); }

  void poll(std::size_t index) {
    Pod& pod = pods_.at(index);
    const StoredItem* const item = pod.log.item("acl");
    if (item == nullptr) return;
    const std::string node = index == 0 ? "a" : "b";
    const std::vector<ItemEdit> files = {
        {"acl", secret_.at(pod.has).content, ItemBase{item->hash, pod.log.number()}}};
    const ManagedState state = pod.copies.review("acl", files, pod.log, {node, false}, now_);
    if (below(10) != 0) pod.saved = pod.copies.to_text();
    if (state != ManagedState::due || (index != primary_ && !is_linked_)) return;
    if (const auto edits = log().effective(files); edits && !edits->empty())
      append(*edits, author_of(NodeChangeKind::managed, node));
  }

  void append(const std::vector<ItemEdit>& edits, const std::string& author) {
    log() = log().with(log().append(edits, now_, author, ""));
    auto next = secret_.begin();
    for (const ConfigVersion& version : log().versions()) {
      const ItemContent content = *log().content(*version.find("acl"));
      next = std::find_if(next, secret_.end(),
                          [&](const Written& written) { return *written.content == *content; });
      if (next == secret_.end()) FAIL("version ", version.number, " goes back to ", *content);
    }
  }

  // Without the link this is `promote --force`: the last versions are lost.
  void fail_over() {
    if (is_linked_) standby().log = log();
    if (standby().log.newest() == nullptr) return;
    primary_ = 1 - primary_;
    standby().log = log();
  }

  std::mt19937 random_;
  Instant now_{1};
  std::vector<Written> secret_;
  std::array<Pod, 2> pods_;
  std::size_t primary_ = 0;
  bool is_linked_ = true;
};

unsigned seed_count() {
  const char* const wanted = std::getenv("TANDEMQ_CONFIG_SEEDS");
  return wanted == nullptr ? 200 : static_cast<unsigned>(std::stoul(wanted));
}

}  // namespace

TEST_CASE("no revoked right returns unless someone asks, and every edit is applied or reported") {
  const unsigned seeds = seed_count();
  Totals totals;
  for (unsigned seed = 1; seed <= seeds; ++seed) {
    INFO("seed ", seed);
    Model model(seed, totals);
    for (int i = 0; i < 100; ++i) model.step();
  }
  INFO(totals.commits, " commits, ", totals.refusals, " refusals, ", totals.pulls, " pulls");
  CHECK(std::min({totals.commits, totals.refusals, totals.pulls}) > seeds);
}

TEST_CASE("the versions of a managed file follow the order of the Secret, and reach its end") {
  const unsigned seeds = seed_count();
  std::uint64_t versions = 0;
  for (unsigned seed = 1; seed <= seeds; ++seed) {
    INFO("seed ", seed);
    ManagedModel model(seed);
    for (int i = 0; i < 150; ++i) model.step();
    versions += model.finish();
  }
  CHECK(versions > std::uint64_t{3} * seeds);
}

}  // namespace tandemq
