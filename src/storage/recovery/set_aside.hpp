// Decides what diverged data (storage/recovery/diverged.hpp) mean for the operator, and keeps track
// of their replay. Three files accompany a tail or a full copy with the name NAME:
//
//   NAME.note     one frame with a SetAsideNote
//   NAME.replay   one frame for each message to replay (storage/journal/replayed_message.hpp),
//                 oldest first
//   NAME.state    one frame with the mutations of a SetAsideState
//   frame: u32 size | u64 checksum of the bytes | bytes
//
// The preview wrote none of them. Any thread, but only one at a time writes.
#pragma once

#include "base/result.hpp"
#include "storage/journal/replayed_message.hpp"
#include "storage/state/state.hpp"
#include "storage/store/store.hpp"

#include <array>
#include <cstdint>
#include <fstream>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace tandemq {

struct SetAsideNote {
  enum class Status : std::uint8_t {
    kept,            // Nothing is known: a full copy beside its tail, or a file of the preview.
    unacknowledged,  // Nobody relies on these records.
    open,            // A problem, until it becomes one of the next two.
    replayed,
    dismissed,
  };
  static constexpr std::array<std::string_view, 5> kStatusNames = {"kept", "unacknowledged", "open",
                                                                   "replayed", "dismissed"};

  Status status = Status::kept;
  std::uint64_t messages = 0;  // The messages of clients, without wills.
  Instant first_at = Instant::never();
  Instant last_at{};
  bool needs_review = false;  // Whether it has changes that no replay brings, such as settings.
  // How far each topic filter has been replayed, as an offset in NAME.replay. "" is for all topics.
  std::map<std::string, std::uint64_t> progress{};
};

// The facts that a node has about the data that it sets aside.
struct SetAsideFacts {
  bool may_be_acknowledged = true;
  bool is_complete = true;       // Whether the tail has all records after the fork.
  MessageId first{1};            // No message after the fork has a lower id.
  const State* state = nullptr;  // The State at the end of the tail; null if it is damaged.
  const Store* store = nullptr;  // The store of that State.
};

// The parts of the State at the end of a tail that the primary may lack.
struct SetAsideState {
  // The receivers of the replay, by client id; see ReplayedMessage::Receiver::session.
  std::map<std::string, std::vector<Mutation>> sessions;
  ConfigSnapshot config;  // Empty if the tail is known not to have changed the configuration.
};

// Writes the files for the tail or the full copy at `path`.
Result<void> set_aside(const std::string& path, const SetAsideFacts& facts);

// Returns the note of the data at `path`. One that cannot be read counts as open.
SetAsideNote read_note(const std::string& path);
Result<void> write_note(const std::string& path, const SetAsideNote& note);
// Returns the State of the data at `path`, which is empty if none was saved. Fails if it is
// damaged.
Result<SetAsideState> read_set_aside_state(const std::string& path);
// Returns the paths of all tails and full copies in the directory.
std::vector<std::string> set_aside_paths(const std::string& directory);
// Returns the open notes in the directory, by the path of their data.
std::map<std::string, SetAsideNote> open_notes(const std::string& directory);

// Reads the messages to replay, one at a time.
class ReplayReader {
 public:
  // Opens the replay of the data at `path`, at this offset. If there is none, makes one from the
  // readable records, whose receivers are then unknown.
  Result<void> open(const std::string& path, std::uint64_t offset);
  Result<ReplayedMessage> next();

  [[nodiscard]] bool at_end() const { return offset_ >= size_; }
  [[nodiscard]] std::uint64_t offset() const { return offset_; }

 private:
  std::string path_;
  std::ifstream file_;
  std::uint64_t offset_ = 0;
  std::uint64_t size_ = 0;
};

}  // namespace tandemq
