#include "storage/recovery/diverged.hpp"

#include "base/fmt.hpp"
#include "base/os/files.hpp"
#include "base/text.hpp"
#include "storage/recovery/backup.hpp"
#include "storage/recovery/recover.hpp"
#include "storage/recovery/segment.hpp"

#include <algorithm>
#include <filesystem>
#include <string_view>
#include <system_error>
#include <tuple>
#include <utility>
#include <variant>

namespace tandemq {
namespace {

constexpr std::size_t kWriteBytes = 1U << 20U;
constexpr std::size_t kFrameBytes = 4;  // The length prefix of a record.
constexpr std::string_view kDivergedPrefix = "diverged-";
constexpr std::string_view kDataPrefix = "data-";
constexpr std::string_view kUnfinished = ".part";

std::string name_of(std::uint64_t term, Lsn lsn, std::string_view prefix = kDivergedPrefix) {
  return fmt::format("{}{}-{}", prefix, term, lsn);
}

bool is_data(std::string_view name) {
  return name.starts_with(kDataPrefix);
}

// Returns the term and the LSN in the name; nothing if the name has another form.
std::optional<std::pair<std::uint64_t, Lsn>> parse_name(std::string_view name) {
  const std::string_view prefix = is_data(name) ? kDataPrefix : kDivergedPrefix;
  if (!name.starts_with(prefix)) return std::nullopt;
  std::string_view rest = name.substr(prefix.size());
  const auto term = parse_number<std::uint64_t>(take_until(rest, '-'));
  const auto first = parse_number<Lsn>(rest);
  if (!term || !first || name_of(*term, *first, prefix) != name) return std::nullopt;
  return std::pair(*term, *first);
}

void count(const OpenedRecord& record, DivergedTail& tail) {
  if (tail.records++ == 0) tail.first_at = record.at;
  tail.last = record.position.lsn;
  tail.last_at = record.at;
  for (const Mutation& mutation : record.mutations)
    if (std::holds_alternative<MessageStored>(mutation)) ++tail.messages;
}

DivergedTail read_data(const std::string& directory, DivergedTail tail) {
  const std::string path = fmt::format("{}/{}", directory, tail.name);
  tail.is_full_copy = true;
  tail.last = std::exchange(tail.first, 1);
  tail.bytes += directory_bytes(path + "/store");
  const auto backup = read_backup(path);
  if (!backup) {
    tail.damage = backup.error().text;
    return tail;
  }
  tail.records = tail.last;
  tail.messages = backup->messages;
  tail.last_at = backup->created_at;
  return tail;
}

DivergedTail read_tail(const std::string& directory, DivergedTail tail) {
  if (is_data(tail.name)) return read_data(directory, std::move(tail));
  DivergedReader reader;
  const auto opened = reader.open(fmt::format("{}/{}", directory, tail.name));
  tail.bytes = reader.bytes();
  if (!opened) {
    tail.damage = opened.error().text;
    return tail;
  }
  while (true) {
    const auto record = reader.next();
    if (!record) tail.damage = record.error().text;
    if (!record || !*record) return tail;
    count(**record, tail);
  }
}

}  // namespace

Result<std::string> export_diverged(const Store& store, Lsn from, const Position& end,
                                    const std::string& directory) {
  return export_diverged(std::bind_front(&Store::read, &store), from, end, directory);
}

Result<std::string> export_diverged(const LogReadFunction& read_log, Lsn from, const Position& end,
                                    const std::string& directory) {
  TRY(made, make_private_directory(directory));
  const std::string path = fmt::format("{}/{}", directory, name_of(end.term.counter, from));
  const std::string unfinished = path + std::string(kUnfinished);
  std::string bytes = segment_header(from);
  GrowingFile file;
  Result<void> written = file.open(unfinished, 0);
  const auto read = read_log(from, [&](Lsn, ByteView record) {
    put_frame(bytes, record);
    if (written && bytes.size() >= kWriteBytes) written = file.append(std::exchange(bytes, {}));
    return written.has_value();
  });
  if (written && read) written = file.append(bytes);
  if (written && read) written = file.sync();
  if (!read) return tl::unexpected(read.error());
  if (!written) return tl::unexpected(written.error());
  return rename_file(unfinished, path).map([&] { return path; });
}

Result<void> save_diverged_store(const RocksStore& store, const Position& end,
                                 const std::string& directory, const std::string& node,
                                 Instant now) {
  const std::string path = diverged_store_path(directory, end);
  if (const auto kept = read_backup(path); kept && kept->position == end) return {};
  if (auto made = make_private_directory(directory); !made) return made;
  std::error_code error;
  std::filesystem::remove_all(path, error);  // Removes the leftovers of an interrupted attempt.
  if (error) return failure("{} cannot be removed: {}", path, error.message());
  const TRY(kept, create_backup(store, path, node, now, [](const std::string&) {}));
  if (kept->position == end) return {};
  std::filesystem::remove_all(path, error);
  return failure("the store does not hold all of the log yet");
}

std::string diverged_store_path(const std::string& directory, const Position& end) {
  return fmt::format("{}/{}", directory, name_of(end.term.counter, end.lsn, kDataPrefix));
}

Result<std::vector<DivergedTail>> list_diverged(const std::string& directory) {
  std::vector<DivergedTail> tails;
  std::error_code error;
  if (!std::filesystem::exists(directory, error) && !error) return tails;
  const TRY(names, list_directory(directory));
  for (const std::string& name : *names) {
    DivergedTail tail;
    tail.name = name;
    const auto named = parse_name(tail.name);
    if (!named) continue;
    std::tie(tail.term, tail.first) = *named;
    tails.push_back(read_tail(directory, std::move(tail)));
  }
  std::sort(tails.begin(), tails.end(), [](const DivergedTail& a, const DivergedTail& b) {
    return std::tie(a.term, a.first) < std::tie(b.term, b.first);
  });
  return tails;
}

Result<std::string> diverged_path(const std::string& directory, const std::string& name) {
  if (!parse_name(name))
    return failure("'{}' is not a name that 'tandemqctl diverged list' shows.", name);
  std::string path = fmt::format("{}/{}", directory, name);
  std::error_code error;
  if (!std::filesystem::exists(path, error))
    return failure("There is no '{}' here: see 'tandemqctl diverged list'.", name);
  return path;
}

Result<void> delete_diverged(const std::string& directory, const std::string& name) {
  const TRY(path, diverged_path(directory, name));
  std::error_code error;
  for (const std::string_view suffix :
       {kReplaySuffix, kStateSuffix, std::string_view(), kNoteSuffix})
    if (!error) std::filesystem::remove_all(*path + std::string(suffix), error);
  if (error) return failure("{} cannot be deleted: {}", *path, error.message());
  return sync_directory(directory);
}

// ---------------------------------------------------------------- DivergedReader

Result<void> DivergedReader::open(const std::string& path) {
  path_ = path;
  std::error_code error;
  if (std::filesystem::is_directory(path, error)) return open_data();
  bytes_ = left_ = std::filesystem::file_size(path, error);
  if (error) bytes_ = left_ = 0;
  file_.open(path, std::ios::binary);
  if (error || !file_) return failure(path + " cannot be read.");
  const TRY(header, read_bytes(std::min(left_, kSegmentHeaderBytes)));
  const auto first = read_segment_header(path_, *header);
  if (!first) return failure(first.error().text + ".");
  first_ = *first;
  return {};
}

Result<void> DivergedReader::open_data() {
  RocksOptions options;
  options.directory = path_ + "/store";
  options.create_if_missing = false;
  const TRY(store, RocksStore::open(std::move(options)));
  State state;
  RecoverOptions how;
  how.message_cache_bytes = 0;  // The bodies of retained messages still stay in memory.
  const Recovery recovery = recover(**store, state, how);
  if (const std::string bad = report_of(recovery); !bad.empty())
    return failure("{} is damaged: {}", path_, bad);
  state.retained_topics().for_each([&](std::string_view, std::uint32_t slot) {
    const MessageRef& message = state.retained(slot);
    retained_.push_back({recovery.position, 0, message->published_at, {MessageStored{message}}});
  });
  return {};
}

Result<std::optional<OpenedRecord>> DivergedReader::next() {
  if (!retained_.empty()) {
    OpenedRecord record = std::move(retained_.front());
    retained_.pop_front();
    return std::optional(std::move(record));
  }
  if (left_ == 0) return std::nullopt;
  const TRY(frame, read_bytes(kFrameBytes));
  const TRY(bytes, read_bytes(Reader(*frame).u32()));
  auto record = previous_ ? open_record(*bytes, *previous_) : open_record(*bytes);
  if (!record) return failure("{} is damaged: {}.", path_, record.error().text);
  if (!previous_ && record->position.lsn != first_)
    return failure(path_ + " is damaged: it does not begin with the record of its header.");
  previous_ = record->position;
  return std::optional(std::move(*record));
}

Result<std::string> DivergedReader::read_bytes(std::uint64_t size) {
  const std::string after = previous_ ? fmt::format(" after record {}", previous_->lsn) : "";
  if (size > left_) return failure("{} is damaged: it is cut short{}.", path_, after);
  std::string bytes(size, '\0');
  file_.read(bytes.data(), static_cast<std::streamsize>(size));
  if (!file_) return failure("{} cannot be read{}.", path_, after);
  left_ -= size;
  return bytes;
}

}  // namespace tandemq
