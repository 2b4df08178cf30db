#include "storage/journal/record.hpp"

#include "base/checksum.hpp"
#include "base/fmt.hpp"
#include "storage/journal/wire_fields.hpp"

#include <algorithm>
#include <utility>
#include <variant>

namespace tandemq {
namespace {

constexpr std::size_t kChecksumSize = 8;
constexpr std::size_t kLargeRecordBytes = 16'384;
constexpr std::uint64_t kMutationsExpectedMax = 16'384;  // Caps the memory for a corrupt count.

std::string at(Lsn lsn) {
  return fmt::format("record {}: ", lsn);
}

tl::unexpected<Error> misfit() {
  return failure("mutations do not fit their frame");
}

Result<OpenedRecord> read_all(RecordReader reader) {
  OpenedRecord record = reader.head();
  record.mutations.reserve(std::min(reader.left(), kMutationsExpectedMax));
  while (reader.left() > 0) {
    Result<Mutation> mutation = reader.next();
    if (!mutation) return tl::unexpected(std::move(mutation.error()));
    record.mutations.push_back(std::move(*mutation));
  }
  return record;
}

}  // namespace

std::size_t RecordBytes::size_of_pieces() const {
  std::size_t size = 0;
  for (const SharedBytes& piece : *pieces_) size += piece.size();
  return size;
}

SharedBytes RecordBytes::joined() const {
  if (!pieces_) return whole_;
  std::string whole;
  whole.reserve(size());
  for (const SharedBytes& piece : *pieces_) whole.append(piece);
  return whole;
}

void RecordDraft::add(const Mutation& mutation) {
  ++count_;
  const auto* const stored = std::get_if<MessageStored>(&mutation);
  if (stored != nullptr && stored->message->payload.size() >= kLargeRecordBytes)
    return add_large(mutation, stored->message);
  Writer writer(bytes_);
  write_mutation(writer, mutation);
}

[[gnu::noinline]] void RecordDraft::add_large(const Mutation& mutation, const MessageRef& message) {
  Writer writer(bytes_);
  StagedWriter staged(writer);
  staged.u8(static_cast<std::uint8_t>(mutation_kind(mutation.index())));
  write_before_payload(staged, *message);
  staged.flush();
  payloads_.push_back({bytes_.size(), {message, message->payload}});
  payload_bytes_ += message->payload.size();
  write_after_payload(staged, *message);
}

void RecordDraft::splice_payloads(const SharedBytes& rest, std::size_t shift, std::uint64_t seed,
                                  Record& record) {
  std::vector<SharedBytes> pieces;
  pieces.reserve(2 * payloads_.size() + 2);
  std::size_t begin = 0;
  for (LargePayload& payload : payloads_) {
    const std::size_t end = payload.offset + shift;
    pieces.emplace_back(rest.owner(), ByteView(rest).substr(begin, end - begin));
    pieces.push_back(std::move(payload.bytes));
    begin = end;
  }
  pieces.emplace_back(rest.owner(), ByteView(rest).substr(begin));
  payloads_.clear();
  payload_bytes_ = 0;
  record.position.chain = checksum_of_pieces(pieces, seed);
  std::string sum;
  Writer(sum).u64(record.position.chain);
  pieces.emplace_back(std::move(sum));
  record.bytes = RecordBytes(std::move(pieces));
}

Record RecordDraft::seal(const Position& previous, Term term, Instant at) {
  Record record;
  record.position = {term, previous.lsn + 1, 0};
  std::string bytes;
  const std::size_t room = bytes_.size() + 2 * kChecksumSize;  // Also for a longer count.
  const bool is_large = room >= kLargeRecordBytes;
  const bool takes_buffer = is_large && 2 * room >= bytes_.capacity();
  bytes.reserve(takes_buffer ? room + room / 16 : room);
  Writer writer(bytes);
  writer.u8(kRecordFormat);
  writer.u64(term.counter);
  writer.u64(term.node);
  writer.u64(record.position.lsn);
  writer.u64(previous.chain);
  writer.u64(static_cast<std::uint64_t>(at.ms));
  writer.varint(count_);
  const std::size_t shift = bytes.size() - kHeadBytes;
  if (takes_buffer) {
    bytes_.replace(0, kHeadBytes, bytes).swap(bytes);
  } else {
    writer.bytes(ByteView(bytes_).substr(kHeadBytes));
  }
  if (payloads_.empty()) {
    record.position.chain = checksum(bytes, previous.chain);
    writer.u64(record.position.chain);
    record.bytes = std::move(bytes);
  } else {
    splice_payloads(std::move(bytes), shift, previous.chain, record);
  }
  bytes_.resize(kHeadBytes);
  if (is_large && !takes_buffer) bytes_.shrink_to_fit();  // Otherwise no later record would fit it.
  count_ = 0;
  return record;
}

Result<RecordReader> RecordReader::open(ByteView bytes, const Position& previous) {
  const Lsn expected = previous.lsn + 1;
  auto record = open(bytes);
  if (!record) return failure(at(expected) + record.error().text, record.error().cause);
  if (record->head_.position.lsn != expected)
    return failure("{}found {} instead", at(expected), record->head_.position.lsn);
  if (record->head_.previous_chain != previous.chain)
    return failure(at(expected) + "does not follow the one before it");
  return record;
}

Result<RecordReader> RecordReader::open(ByteView bytes) {
  Reader reader(bytes);
  const std::uint8_t format = reader.u8();
  OpenedRecord head;
  head.position.term = {reader.u64(), reader.u64()};
  head.position.lsn = reader.u64();
  head.previous_chain = reader.u64();
  head.at.ms = static_cast<std::int64_t>(reader.u64());
  if (!reader.ok()) return failure("shorter than its header");
  if (format != kRecordFormat)
    return failure(fmt::format("format {} is not supported, only format {}", format, kRecordFormat),
                   Error::Cause::other_format);
  if (reader.size() < kChecksumSize) return failure("cut short");
  const std::size_t body_size = bytes.size() - kChecksumSize;
  head.position.chain = checksum(bytes.substr(0, body_size), head.previous_chain);
  Reader tail(bytes.substr(body_size));
  if (tail.u64() != head.position.chain) return failure("checksum does not match");

  RecordReader record(std::move(head), reader.bytes(reader.size() - kChecksumSize));
  if (record.left_ > record.body_.size() || (record.left_ == 0 && !record.body_.done()))
    return misfit();
  return record;
}

Result<Mutation> RecordReader::next() {
  if (const std::size_t kind = Reader(body_).u8(); kind > kLastMutationKind)
    return failure(fmt::format("mutation {} is not known", kind), Error::Cause::other_format);
  Mutation mutation = read_mutation(body_);
  if (--left_ == 0 ? !body_.done() : !body_.ok()) return misfit();
  return mutation;
}

Result<OpenedRecord> open_record(ByteView bytes, const Position& previous) {
  auto reader = RecordReader::open(bytes, previous);
  if (!reader) return tl::unexpected(reader.error());
  auto record = read_all(std::move(*reader));
  if (!record) return failure(at(previous.lsn + 1) + record.error().text, record.error().cause);
  return record;
}

Result<OpenedRecord> open_record(ByteView bytes) {
  return RecordReader::open(bytes).and_then(read_all);
}

}  // namespace tandemq
