#include "daemon/node/managed_files.hpp"

#include "base/os/entropy.hpp"
#include "base/os/worker_thread.hpp"
#include "base/text.hpp"
#include "config/text_files.hpp"
#include "daemon/node/first_users.hpp"
#include "server/shared_config/managed_items.hpp"

#include <utility>

namespace tandemq {
namespace {

constexpr std::size_t kHashesPerPoll = 32;  // Commands and new versions wait for these.

}  // namespace

std::string ManagedGroup::paths() const {
  std::string text;
  for (const ItemFile& file : files) append_item(text, file.path);
  return text;
}

ManagedFiles::ManagedFiles() : hasher_(encode_hex(Entropy().take())) {}

void ManagedFiles::poll(const Config& config) {
  std::map<std::string, ManagedGroup> polled;
  for (auto& [name, files] : managed_groups(config)) {
    ManagedGroup group;
    group.files = std::move(files);
    for (const ItemFile& file : group.files) {
      auto text = read_service_file(file.path);
      if (!text && group.read_error.empty()) group.read_error = text.error().text;
      group.texts.push_back(text ? std::move(*text) : std::string());
    }
    ManagedGroup& last = groups[name];
    last.is_stable = last.texts == group.texts && last.read_error == group.read_error &&
                     last.paths() == group.paths();
    if (!last.is_stable) group.problem = last.problem;  // Until the new content is judged.
    polled[name] = std::move(last.is_stable ? last : group);
  }
  groups = std::move(polled);
}

Result<std::optional<std::vector<ItemEdit>>> ManagedFiles::edits_of(const ManagedGroup& group,
                                                                    const Config& config,
                                                                    const ConfigHistory& history) {
  if (!group.read_error.empty()) return failure(group.read_error);
  std::vector<ItemEdit> edits;
  for (std::size_t i = 0; i < group.files.size(); ++i) {
    const std::string& name = group.files[i].name;
    const StoredItem* const item = history.item(name);
    if (item == nullptr) continue;
    std::string text = group.texts[i];
    if (name == kPasswordItem && manages_plain_users(config)) {
      if (const ItemContent in_force = history.content(name)) hasher_.adopt_seed(*in_force);
      auto hashed = parse_users_file(config, text).and_then([this](const PlainUsers& users) {
        return hash_users(users, kHashesPerPoll);
      });
      if (!hashed) return tl::unexpected(std::move(hashed.error()));
      if (!*hashed) return std::nullopt;
      text = std::move(**hashed);
    }
    // The log of a standby may be behind, so the primary checks that the item is still the same.
    edits.push_back({name, make_content(std::move(text)), ItemBase{item->hash, history.number()}});
  }
  return edits;
}

Result<std::optional<std::string>> ManagedFiles::hash_users(const PlainUsers& users,
                                                            std::size_t hashes_max) {
  Result<std::optional<std::string>> text;
  WorkerThread thread;
  thread.post([&] { text = hasher_.hash(users, hashes_max); });
  thread.start("users");
  thread.finish();
  return text;
}

std::string ManagedFiles::problem() const {
  std::string text;
  for (const auto& [name, group] : groups)
    if (!group.problem.empty()) append_item(text, group.problem, "; ");
  return text;
}

}  // namespace tandemq
