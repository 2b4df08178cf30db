#include "storage/journal/config_entries.hpp"

#include "base/checksum.hpp"

namespace tandemq {
namespace {

constexpr char kConfigBlockMark = 'b';
constexpr char kConfigVersionMark = 'v';
constexpr std::size_t kConfigBlockKeySize = 1 + 32;
constexpr std::string_view kPresenceNotePrefix = "bpresence-of-";  // Leaves 160 bits of a hash.
constexpr std::string_view kLoginNotePrefix = "bthe-login-of";
constexpr std::string_view kConfigNotePrefix = "bnote-that-belongs-to-no-version";
static_assert(kConfigNotePrefix.size() + sizeof(ConfigNote) == kConfigBlockKeySize);

std::uint64_t checksum_of_entry(const ConfigPut& put) {
  return checksum(put.value, checksum(put.key, 0));
}

}  // namespace

std::string config_block_key(std::string_view sha256) {
  return kConfigBlockMark + std::string(sha256);
}

std::string config_version_key(std::uint64_t number) {
  std::string key(1, kConfigVersionMark);
  Writer(key).u64(number);
  return key;
}

std::uint64_t config_version_of(std::string_view key) {
  Reader reader(key);
  const bool is_version = reader.u8() == kConfigVersionMark;
  const std::uint64_t number = reader.u64();
  return is_version && reader.done() ? number : 0;
}

bool is_config_key(std::string_view key) {
  return config_version_of(key) != 0 ||
         (key.size() == kConfigBlockKeySize && key.front() == kConfigBlockMark);
}

std::string config_note_key(ConfigNote note) {
  return std::string(kConfigNotePrefix) + static_cast<char>(note);
}

bool is_config_note(std::string_view key) {
  return key.starts_with(kConfigNotePrefix) || entry_group_of(key) != EntryGroup::config;
}

EntryGroup entry_group_of(std::string_view key) {
  if (key.starts_with(kLoginNotePrefix)) return EntryGroup::login_notes;
  return key.starts_with(kPresenceNotePrefix) ? EntryGroup::presence_notes : EntryGroup::config;
}

std::string client_note_key(EntryGroup group, std::string_view sha256) {
  std::string key(group == EntryGroup::login_notes ? kLoginNotePrefix : kPresenceNotePrefix);
  return key.append(sha256).substr(0, kConfigBlockKeySize);
}

ConfigEntries::ConfigEntries(const ConfigSnapshot& snapshot) {
  for (const auto& put : snapshot) {
    digest_ += checksum_of_entry(*put);
    entries_.emplace_hint(entries_.end(), put->key, put);
  }
}

void ConfigEntries::apply(const ConfigPut& put) {
  if (const auto old = entries_.find(put.key); old != entries_.end()) {
    digest_ -= checksum_of_entry(*old->second);
    entries_.erase(old);
  }
  if (put.value.empty()) return;
  digest_ += checksum_of_entry(put);
  entries_.emplace(put.key, std::make_shared<const ConfigPut>(put));
}

const ConfigPut* ConfigEntries::find(std::string_view key) const {
  const auto found = entries_.find(key);
  return found == entries_.end() ? nullptr : found->second.get();
}

const ConfigPut* ConfigEntries::next_after(std::string_view key) const {
  const auto found = entries_.upper_bound(key);
  return found == entries_.end() ? nullptr : found->second.get();
}

ConfigSnapshot ConfigEntries::snapshot() const {
  ConfigSnapshot all;
  all.reserve(entries_.size());
  for (const auto& entry : entries_) all.push_back(entry.second);
  return all;
}

std::uint64_t ConfigEntries::version() const {
  return entries_.empty() ? 0 : config_version_of(entries_.rbegin()->first);
}

}  // namespace tandemq
