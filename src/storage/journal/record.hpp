// Record: the mutations of one batch, sealed at a position in the log. The same bytes are written
// to disk, streamed to the standby and replayed at startup.
//
//   u8 format | u64 term counter | u64 term node | u64 lsn | u64 chain | u64 sealed at, ms
//   | varint count | count mutations | u64 checksum of all before
//
// `chain` is the checksum of the previous record, and also seeds this record's checksum. So two
// logs that have the same checksum at the same LSN are identical up to that point.
// Plain values; the RecordDraft belongs to the core thread.
#pragma once

#include "base/result.hpp"
#include "base/shared_bytes.hpp"
#include "storage/journal/mutation.hpp"
#include "storage/journal/term.hpp"

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <utility>
#include <vector>

namespace tandemq {

inline constexpr std::uint8_t kRecordFormat = 2;

// The position of a log just after a record. `chain` is that record's checksum.
struct Position {
  Term term;
  Lsn lsn = 0;
  std::uint64_t chain = 0;
  bool operator==(const Position&) const = default;
};

// The bytes of a record. They are in one piece, except in a newly sealed record with large
// payloads: each of those stays in its message, from where it goes to the disk and to the standby.
// Immutable; any thread.
class RecordBytes {
 public:
  RecordBytes() = default;
  RecordBytes(SharedBytes whole) : whole_(std::move(whole)) {}
  RecordBytes(std::string whole) : whole_(std::move(whole)) {}
  RecordBytes(const char* whole) : whole_(whole) {}
  explicit RecordBytes(std::vector<SharedBytes> pieces)
      : pieces_(std::make_shared<const std::vector<SharedBytes>>(std::move(pieces))) {}

  [[nodiscard]] std::span<const SharedBytes> pieces() const {
    return pieces_ ? std::span(*pieces_) : std::span(&whole_, 1);
  }
  [[nodiscard]] std::size_t size() const { return pieces_ ? size_of_pieces() : whole_.size(); }
  [[nodiscard]] SharedBytes joined() const;  // Copies the bytes if they are in several pieces.
  bool operator==(const RecordBytes& other) const { return joined() == other.joined(); }

 private:
  [[nodiscard]] std::size_t size_of_pieces() const;

  SharedBytes whole_;
  std::shared_ptr<const std::vector<SharedBytes>> pieces_;  // Null if whole_ has the bytes.
};

struct Record {
  Position position;
  RecordBytes bytes;
};

// Collects the mutations of a batch as bytes. A large record takes over the buffer, and a small one
// gets a copy. Large payloads are never copied.
class RecordDraft {
 public:
  void add(const Mutation& mutation);
  [[nodiscard]] bool empty() const { return count_ == 0; }
  [[nodiscard]] std::uint64_t count() const { return count_; }
  // Returns the size of the mutations in bytes.
  [[nodiscard]] std::size_t size() const { return bytes_.size() - kHeadBytes + payload_bytes_; }
  // Returns the added mutations as the record that follows `previous`, and empties the draft.
  Record seal(const Position& previous, Term term, Instant at);

 private:
  static constexpr std::size_t kHeadBytes = 42;  // With a count of one byte.

  struct LargePayload {
    std::size_t offset = 0;  // Its place in bytes_, which lacks it.
    SharedBytes bytes;
  };

  void add_large(const Mutation& mutation, const MessageRef& message);
  // Puts the large payloads into `rest`, which is bytes_ with a head that is `shift` bytes longer.
  // Adds the checksum, and sets it in `record` together with the bytes.
  void splice_payloads(const SharedBytes& rest, std::size_t shift, std::uint64_t seed,
                       Record& record);

  std::string bytes_ = std::string(kHeadBytes, '\0');  // Room for the head, then the mutations.
  std::uint64_t count_ = 0;
  std::vector<LargePayload> payloads_;
  std::size_t payload_bytes_ = 0;  // The total size of payloads_.
};

// A decoded record.
struct OpenedRecord {
  Position position;
  std::uint64_t previous_chain = 0;
  Instant at;  // The time at which the record was sealed.
  std::vector<Mutation> mutations;
};

// Decodes the mutations of a record one at a time. The record's bytes must outlive it.
class RecordReader {
 public:
  // Fails if the format or the checksum is wrong, or if the record does not follow `previous`.
  static Result<RecordReader> open(ByteView bytes, const Position& previous);
  static Result<RecordReader> open(ByteView bytes);  // Checks only the record itself.

  [[nodiscard]] const OpenedRecord& head() const { return head_; }  // Without its mutations.
  [[nodiscard]] std::uint64_t left() const { return left_; }
  Result<Mutation> next();  // Requires left() > 0.

 private:
  RecordReader(OpenedRecord head, ByteView body)
      : head_(std::move(head)), body_(body), left_(body_.varint()) {}

  OpenedRecord head_;
  Reader body_;
  std::uint64_t left_;
};

// Decodes a record. Fails if its format or checksum is wrong, or if it does not follow `previous`.
Result<OpenedRecord> open_record(ByteView bytes, const Position& previous);
// Decodes a record whose predecessor is unknown, and checks only the record itself.
Result<OpenedRecord> open_record(ByteView bytes);

}  // namespace tandemq
