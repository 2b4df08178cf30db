#include "storage/recovery/set_aside.hpp"

#include "base/checksum.hpp"
#include "base/os/files.hpp"
#include "mqtt/topic/name.hpp"
#include "mqtt/topic/sparkplug_topic.hpp"
#include "storage/journal/acknowledgements.hpp"
#include "storage/journal/wire_fields.hpp"
#include "storage/recovery/diverged.hpp"
#include "storage/store/bodies.hpp"

#include <algorithm>
#include <filesystem>
#include <functional>
#include <optional>
#include <set>
#include <system_error>
#include <utility>
#include <variant>

namespace tandemq {
namespace {

constexpr std::size_t kCheckedHeadBytes = 12;
constexpr std::size_t kReplayWriteBytes = 1U << 20U;
constexpr std::size_t kBodiesAtOnce = 256;

void put_checked(std::string& out, ByteView bytes) {
  Writer writer(out);
  writer.u32(static_cast<std::uint32_t>(bytes.size()));
  writer.u64(checksum(bytes));
  writer.bytes(bytes);
}

// Returns the contents of a file with one frame, or nothing if it is damaged.
std::optional<std::string> read_checked_file(const std::string& path) {
  const std::string bytes = read_file(path).value_or("");
  Reader frame(bytes);
  const std::uint32_t size = frame.u32();
  const std::uint64_t expected = frame.u64();
  const ByteView contents = frame.bytes(size);
  if (!frame.ok() || checksum(contents) != expected) return std::nullopt;
  return std::string(contents);
}

Result<void> write_checked_file(const std::string& path, ByteView contents) {
  std::string bytes;
  put_checked(bytes, contents);
  return replace_file(path, bytes);
}

bool is_sparkplug_data(const Message& message) {
  return parse_sparkplug(message.topic).type != SparkplugTopic::Type::none;
}

// A summary of the records of a tail. A damaged tail is read as far as possible.
struct TailSurvey {
  SetAsideNote note;
  bool acknowledges = false;
  bool configures = false;
  MessageId first{UINT64_MAX};                // The first message.
  std::map<std::string, MessageId> retained;  // The last value of each topic; none if deleted.
  std::set<std::string> rebirths;             // The NCMD topics of the edge nodes that published.
  std::set<MessageId> unmarked_wills;         // See survey_record().
  std::set<SessionId> receivers;              // The sessions that may have got a QoS 2 PUBLISH.

  // The reserved topics have the positions of sinks and the Sparkplug certificates.
  [[nodiscard]] bool is_from_client(const Message& message) const {
    return !message.is_will() && !unmarked_wills.contains(message.id) &&
           !is_reserved(message.topic);
  }
  void cover(Instant at) {
    note.first_at = std::min(note.first_at, at);
    note.last_at = std::max(note.last_at, at);
  }
  void count(const Message& message) {
    // Most Sparkplug data have QoS 0, and leave only the certificate of a birth in the log.
    const std::string_view birth = birth_of_certificate(message.topic);
    const SparkplugTopic node = parse_sparkplug(birth.empty() ? message.topic : birth);
    if (node.is_from_node() && node.type != SparkplugTopic::Type::ndeath)
      rebirths.insert(node.node_topic("NCMD"));
    if (!is_from_client(message)) return;
    ++note.messages;
    note.needs_review = note.needs_review || is_sparkplug_data(message);
    cover(message.published_at);
  }
};

void for_each_record(const std::string& path, const std::function<void(OpenedRecord&)>& visit) {
  DivergedReader reader;
  if (!reader.open(path)) return;
  for (auto record = reader.next(); record && *record; record = reader.next()) visit(**record);
}

void survey_record(TailSurvey& survey, const OpenedRecord& record) {
  if (acknowledges(record)) {
    survey.acknowledges = true;
    survey.cover(record.at);
  }
  const WillCleared* last_cleared = nullptr;
  for (const Mutation& mutation : record.mutations) {
    if (std::holds_alternative<Discarded>(mutation)) continue;  // It may make room for a will.
    const auto* const before = std::exchange(last_cleared, std::get_if<WillCleared>(&mutation));
    if (const auto* put = std::get_if<ConfigPut>(&mutation); put && !is_config_note(put->key))
      survey.configures = survey.note.needs_review = true;
    if (const auto* sent = std::get_if<Sent>(&mutation)) survey.receivers.insert(sent->session);
    if (const auto* queued = std::get_if<Queued>(&mutation);
        queued && queued->packet_id != 0 && queued->qos == mqtt::QoS::exactly_once)
      survey.receivers.insert(queued->session);
    // This may be an expiry, but also a deletion that was acknowledged, and that no replay repeats.
    if (const auto* cleared = std::get_if<RetainedCleared>(&mutation)) {
      survey.retained[cleared->topic] = MessageId::none;
      survey.acknowledges = survey.note.needs_review = true;
      survey.cover(record.at);
    }
    const auto* const stored = std::get_if<MessageStored>(&mutation);
    if (stored == nullptr) continue;
    const Message& message = *stored->message;
    // The preview did not mark its wills. A retained one follows the WillCleared of its client.
    // So could that client's own message, if it did not wait for its CONNACK.
    if (before != nullptr && before->client_id == message.publisher) {
      survey.unmarked_wills.insert(message.id);
      survey.note.needs_review = true;
      survey.cover(record.at);
    }
    survey.first = std::min(survey.first, message.id);
    if (message.retain && !message.payload.empty()) survey.retained[message.topic] = message.id;
    survey.count(message);
  }
}

// Returns whether a subscriber may hold a QoS 2 packet id that the new primary regards as free. The
// subscriber would discard the next message with that id [MQTT-4.3.3-10], and no replay helps.
bool leaves_packet_ids(const TailSurvey& survey, const SetAsideFacts& facts) {
  if (facts.state == nullptr) return !facts.is_complete || !survey.receivers.empty();
  bool is_held = false;
  facts.state->for_each_session([&](const Session& session) {
    if (facts.is_complete && !survey.receivers.contains(session.id)) return;
    for (std::size_t index = 0; !is_held && index < session.outgoing.inflight_count(); ++index)
      is_held = session.outgoing[index].qos == mqtt::QoS::exactly_once;
  });
  return is_held;
}

class ReplayWriter {
 public:
  ReplayWriter(const std::string& path, const TailSurvey& survey)
      : path_(path + std::string(kReplaySuffix)),
        survey_(survey),
        written_(file_.open(path_ + ".part", 0)) {}

  // Leaves out the messages that are never replayed.
  void add(const ReplayedMessage& replayed) {
    const Message& message = replayed.message;
    if (survey_.is_from_client(message) && !is_sparkplug_data(message)) put(replayed);
  }
  // Adds the deletions of retained values, and the requests for a rebirth.
  Result<void> finish() {
    const auto put_topic = [this](const std::string& topic, bool is_deletion) {
      ReplayedMessage replayed{{}, is_deletion};
      replayed.message.topic = topic;
      is_deletion ? add(replayed) : put(replayed);
    };
    for (const auto& [topic, id] : survey_.retained)
      if (id == MessageId::none) put_topic(topic, true);
    for (const std::string& topic : survey_.rebirths) put_topic(topic, false);
    flush();
    if (written_) written_ = file_.sync();
    return written_ ? rename_file(path_ + ".part", path_) : written_;
  }

 private:
  void put(const ReplayedMessage& replayed) {
    std::string bytes;
    Writer writer(bytes);
    write_replayed(writer, replayed);
    put_checked(unwritten_, bytes);
    if (unwritten_.size() >= kReplayWriteBytes) flush();
  }
  void flush() {
    if (written_) written_ = file_.append(unwritten_);
    unwritten_.clear();
  }

  const std::string path_;
  const TailSurvey& survey_;
  GrowingFile file_;
  Result<void> written_;
  std::string unwritten_;
};

// A delivery of a message or, without a session, its place as a retained message.
struct Owed {
  MessageId id{};
  const Session* session = nullptr;
  std::size_t index = 0;
};

// Returns what the State owes of the messages from `first` on, sorted by message. A delivery that
// is past PUBREC no longer refers to a message.
std::vector<Owed> find_owed(const State& state, MessageId first) {
  std::vector<Owed> owed;
  state.for_each_session([&](const Session& session) {
    for (std::size_t index = 0; index < session.outgoing.size(); ++index) {
      const Delivery delivery = session.outgoing[index];
      if (delivery.message_id() >= first && delivery.qos != mqtt::QoS::at_most_once)
        owed.push_back({delivery.message_id(), &session, index});
    }
  });
  state.retained_topics().for_each([&](std::string_view, std::uint32_t slot) {
    if (const MessageId id = state.retained(slot)->id; id >= first) owed.push_back({id});
  });
  std::ranges::stable_sort(owed, {}, &Owed::id);
  return owed;
}

// Returns the bodies of the first messages in `owed`. Null stands for one that cannot be read.
std::map<MessageId, MessageRef> load_owed(const SetAsideFacts& facts, std::span<const Owed> owed) {
  std::map<MessageId, MessageRef> bodies;
  std::vector<MessageId> on_disk;
  for (const Owed& one : owed.first(std::min(owed.size(), kBodiesAtOnce))) {
    const auto [entry, is_new] = bodies.emplace(one.id, facts.state->body(one.id));
    if (is_new && !entry->second) on_disk.push_back(one.id);
  }
  for (const MessageRef& body : read_bodies(*facts.store, on_disk).bodies) bodies[body->id] = body;
  return bodies;
}

ReplayedMessage replayed_of(const Message& message, std::span<const Owed> owed) {
  ReplayedMessage replayed{message};
  for (const Owed& one : owed) {
    if (one.session == nullptr) {
      replayed.is_retained = true;
      continue;
    }
    const Delivery delivery = one.session->outgoing[one.index];
    replayed.receivers.push_back(
        {one.session->client_id, delivery.qos, delivery.retain,
         delivery.subscription_ids != nullptr ? *delivery.subscription_ids : SubscriptionIds()});
  }
  return replayed;
}

// The session of a bridge or a sink is left out, because that may have been removed since.
Result<void> write_state(const std::string& path, const State& state, const std::vector<Owed>& owed,
                         bool with_config) {
  std::string bytes;
  Writer writer(bytes);
  std::set<SessionId> written;
  for (const Owed& one : owed) {
    if (one.session == nullptr || !written.insert(one.session->id).second) continue;
    const Session& session = *one.session;
    if (state.bridge_of(session) != nullptr || state.sinks().contains(session.id)) continue;
    write_mutation(writer, SessionOpened{session.id, session.client_id, session.user_name,
                                         session.expiry_s, session.opened_at, true});
    for (const std::string& filter : session.filters) {
      const Subscription& own = *state.subscriptions().find(filter, session.id);
      write_mutation(writer,
                     Subscribed{session.id, filter, encode_options(own.options), own.identifier});
    }
  }
  if (with_config)
    for (const auto& entry : state.config().snapshot()) write_mutation(writer, *entry);
  return write_checked_file(path + std::string(kStateSuffix), bytes);
}

Result<void> write_owed(const std::string& path, const SetAsideFacts& facts, TailSurvey& survey) {
  const std::vector<Owed> all =
      find_owed(*facts.state, facts.is_complete ? survey.first : facts.first);
  if (auto written = write_state(path, *facts.state, all, survey.configures || !facts.is_complete);
      !written)
    return written;
  ReplayWriter writer(path, survey);
  for (std::span<const Owed> rest = all; !rest.empty();) {
    for (const auto& [id, body] : load_owed(facts, rest)) {
      const auto end = std::ranges::upper_bound(rest, id, {}, &Owed::id);
      if (body) writer.add(replayed_of(*body, {rest.begin(), end}));
      if (body && id < survey.first) survey.count(*body);
      if (!body) survey.note.needs_review = true;
      rest = {end, rest.end()};
    }
  }
  return writer.finish();
}

Result<void> write_unaddressed(const std::string& path) {
  TailSurvey survey;
  for_each_record(path, [&](const OpenedRecord& record) { survey_record(survey, record); });
  if (!survey.acknowledges) return failure("{} has no readable messages to replay.", path);
  ReplayWriter writer(path, survey);
  for_each_record(path, [&](const OpenedRecord& record) {
    for (const Mutation& mutation : record.mutations) {
      const auto* const stored = std::get_if<MessageStored>(&mutation);
      if (stored == nullptr) continue;
      const auto last = survey.retained.find(stored->message->topic);
      const bool is_retained = last != survey.retained.end() && last->second == stored->message->id;
      writer.add({*stored->message, is_retained, true});
    }
  });
  return writer.finish();
}

}  // namespace

Result<void> set_aside(const std::string& path, const SetAsideFacts& facts) {
  TailSurvey survey;
  std::error_code error;
  if (!std::filesystem::is_directory(path, error))
    for_each_record(path, [&](const OpenedRecord& record) { survey_record(survey, record); });
  if (facts.may_be_acknowledged && leaves_packet_ids(survey, facts))
    survey.acknowledges = survey.note.needs_review = true;
  const bool is_open = facts.may_be_acknowledged && (survey.acknowledges || !facts.is_complete);
  if (is_open && facts.state != nullptr)
    if (auto written = write_owed(path, facts, survey); !written) return written;
  survey.note.status = is_open ? SetAsideNote::Status::open : SetAsideNote::Status::unacknowledged;
  return write_note(path, survey.note);
}

SetAsideNote read_note(const std::string& path) {
  const std::string note_path = path + std::string(kNoteSuffix);
  if (is_missing(note_path)) return {};
  const std::string fields = read_checked_file(note_path).value_or("");
  Reader reader(fields);
  SetAsideNote note;
  note.status = static_cast<SetAsideNote::Status>(reader.u8());
  note.messages = reader.varint();
  note.first_at = read_instant(reader);
  note.last_at = Instant{static_cast<std::int64_t>(reader.u64())};
  note.needs_review = reader.u8() != 0;
  for (std::uint64_t left = reader.varint(); left > 0 && reader.ok(); --left) {
    const std::string filter(reader.varint_bytes());
    note.progress[filter] = reader.varint();
  }
  if (reader.ok() && note.status <= SetAsideNote::Status::dismissed) return note;
  return {.status = SetAsideNote::Status::open, .needs_review = true};
}

Result<void> write_note(const std::string& path, const SetAsideNote& note) {
  std::string fields;
  Writer writer(fields);
  writer.u8(static_cast<std::uint8_t>(note.status));
  writer.varint(note.messages);
  write_instant(writer, note.first_at);
  writer.u64(static_cast<std::uint64_t>(note.last_at.ms));
  writer.u8(note.needs_review ? 1 : 0);
  writer.varint(note.progress.size());
  for (const auto& [filter, offset] : note.progress) {
    writer.varint_bytes(filter);
    writer.varint(offset);
  }
  return write_checked_file(path + std::string(kNoteSuffix), fields);
}

Result<SetAsideState> read_set_aside_state(const std::string& path) {
  const std::string state_path = path + std::string(kStateSuffix);
  SetAsideState state;
  if (is_missing(state_path)) return state;
  const std::optional<std::string> bytes = read_checked_file(state_path);
  if (!bytes) return failure("{} is damaged.", state_path);
  std::string client_id;
  for (Reader reader(*bytes); reader.size() > 0;) {
    Mutation mutation = read_mutation(reader);
    if (!reader.ok()) return failure("{} is damaged.", state_path);
    if (const auto* opened = std::get_if<SessionOpened>(&mutation)) client_id = opened->client_id;
    if (auto* entry = std::get_if<ConfigPut>(&mutation)) {
      state.config.push_back(std::make_shared<ConfigPut>(std::move(*entry)));
    } else {
      state.sessions[client_id].push_back(std::move(mutation));
    }
  }
  return state;
}

std::vector<std::string> set_aside_paths(const std::string& directory) {
  std::vector<std::string> paths;
  for (const std::string& name : list_directory(directory).value_or(FileNames()))
    if (const auto path = diverged_path(directory, name)) paths.push_back(*path);
  return paths;
}

std::map<std::string, SetAsideNote> open_notes(const std::string& directory) {
  std::map<std::string, SetAsideNote> notes;
  for (const std::string& path : set_aside_paths(directory))
    if (SetAsideNote note = read_note(path); note.status == SetAsideNote::Status::open)
      notes.emplace(path, std::move(note));
  return notes;
}

Result<void> ReplayReader::open(const std::string& path, std::uint64_t offset) {
  path_ = path + std::string(kReplaySuffix);
  if (is_missing(path_))
    if (auto written = write_unaddressed(path); !written) return written;
  std::error_code error;
  size_ = std::filesystem::file_size(path_, error);
  offset_ = offset;
  file_.open(path_, std::ios::binary);
  file_.seekg(static_cast<std::streamoff>(offset));
  if (error || !file_) return failure("{} cannot be read.", path_);
  return {};
}

Result<ReplayedMessage> ReplayReader::next() {
  const auto read = [this](std::uint64_t size) {
    std::string bytes(std::min(size, size_ - offset_), '\0');
    file_.read(bytes.data(), static_cast<std::streamsize>(bytes.size()));
    offset_ += bytes.size();
    return bytes;
  };
  const std::string head_bytes = read(kCheckedHeadBytes);
  Reader head(head_bytes);
  const std::string bytes = read(head.u32());
  Reader reader(bytes);
  ReplayedMessage replayed = read_replayed(reader);
  if (!reader.done() || head.u64() != checksum(bytes)) return failure("{} is damaged.", path_);
  return replayed;
}

}  // namespace tandemq
