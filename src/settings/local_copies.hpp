// LocalCopies: decides what a node's copy of an item means. The log has the one copy that counts.
// An edit takes effect at a reload, an unedited copy never changes anything, and an edit to an
// outdated copy is refused, as git refuses a stale push.
//
// For each item the node remembers a *base*: the content that it last synchronized.
//
//   the node's copy                                   state
//   equals the newest version                         current
//   equals its base, or has no base (a new disk)      outdated
//   equals a version that came after its base         conflict: a tool may have come late
//   was edited, and the item has not changed since    edited
//   was edited, and the item has changed too          conflict
//
// Single values, certificates, their keys and OCSP responses are replaced, not edited, so new
// content of theirs never conflicts. Pure; the owner saves to_text() after each change.
#pragma once

#include "base/result.hpp"
#include "settings/config_history.hpp"

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace tandemq {

struct LocalCopy {
  enum class State : std::uint8_t { current, outdated, edited, conflict, unreadable };

  std::string name;
  std::string path;  // Empty for a setting, and for a file that the settings do not name.
  ItemContent content;
  std::string hash;              // Of `content`.
  std::string error{};           // Why the file cannot be read.
  State state = State::current;  // Set by review(),
  std::string base{};            // with the hash of the base.
};
std::string_view name_of(LocalCopy::State state);

// Returns what a reload commits. Fails for an unreadable copy, and without `force` for a conflict.
Result<std::vector<ItemEdit>> edits_of(const std::vector<LocalCopy>& reviewed,
                                       const ConfigHistory& history, bool force);

class LocalCopies {
 public:
  LocalCopies() = default;
  // Lines that cannot be parsed are ignored, which is safe: a copy without a base is not applied.
  explicit LocalCopies(std::string_view text);
  [[nodiscard]] std::string to_text() const;

  // Sets the state of each copy, and moves the bases of those that are not edited. While the log
  // has no version, every copy is its own base and counts as edited.
  void review(std::vector<LocalCopy>& copies, const ConfigHistory& history);
  // The edits are in this version.
  void note_committed(const std::vector<ItemEdit>& edits, std::uint64_t version);
  // Returns the files that `config pull` replaces with the newest version: outdated and unreadable
  // ones, and with `discard` edited ones too. Until the next call, that content does not count as
  // an edit, even if the log moves on before it is written.
  std::vector<LocalCopy> offer(const std::vector<LocalCopy>& reviewed, const ConfigHistory& history,
                               bool discard);

 private:
  struct Base {
    std::string hash;
    // The first and the last version that the copy was seen to equal. 0: unknown.
    std::uint64_t first = 0;
    std::uint64_t last = 0;
    std::string offered{};  // See offer().
  };

  LocalCopy::State review(const LocalCopy& copy, const ConfigHistory& history);

  std::map<std::string, Base, std::less<>> bases_;
};

// Whether `config pull` would write the file, without discarding an edit.
bool needs_pull(const LocalCopy& reviewed, const ConfigHistory& history);

}  // namespace tandemq
