// Splits a mosquitto.db of format 5 (Mosquitto 1.6) or 6 (2.0, 2.1) into chunks. mosquitto_db.hpp
// interprets them. Each chunk has its own length, so a damaged one does not hide the next.
//
//   file     15 magic | u32 checksum, unused | u32 format | chunk ...
//   chunk    u32 kind | u32 length | fields
//   1 configuration  n64 last message id | u8 saved at a stop | u8 size of a message id | padding
//   2 message        n64 id | n64 expires at | u32 payload size | u16 packet id
//                    | u16 publisher size | u16 user size | u16 topic size | u16 port | u8 qos
//                    | u8 retain | publisher | user | topic | payload | properties or nothing
//   3 delivery       n64 message | u16 packet id | u16 client size | u8 qos | u8 state
//                    | u8 retain << 4 and dup | u8 direction | client | properties or nothing
//   4 retained       n64 message
//   5 subscription   u32 identifier | u16 client size | u16 filter size | u8 qos | u8 options
//                    | u16 padding | client | filter
//   6 client         n64 expires at | u32 expiry interval | u16 last packet id | u16 client size
//                    | format 6: u16 port | u16 user size | u32 padding
//                    | client | format 6: user
//
// u is big-endian, n is in the byte order of the machine that wrote it. The reader picks the order
// in which the message ids and times are plausible. Times are in seconds since the epoch. A local
// variable of read_mosquitto_db(); pure, one thread.
#pragma once

#include "base/result.hpp"
#include "base/wire.hpp"

#include <cstdint>
#include <optional>
#include <variant>

namespace tandemq {

struct MosquittoMessage {
  std::uint64_t id = 0;
  std::int64_t expires_at_s = 0;  // The expiry time; 0: never.
  std::uint8_t qos = 0;
  bool retain = false;
  ByteView publisher;
  ByteView topic;
  ByteView payload;
  ByteView properties;
};

// Mosquitto's states of a delivery. A "to send" state is treated like the one that follows it.
enum class MosquittoPhase : std::uint8_t {
  to_send_qos0 = 1,
  to_send_qos1 = 2,
  wait_for_puback = 3,
  to_send_qos2 = 4,
  wait_for_pubrec = 5,
  to_send_pubrel = 6,
  wait_for_pubrel = 7,
  to_send_pubcomp = 8,
  wait_for_pubcomp = 9,
  to_send_pubrec = 10,
  queued = 11,
};

struct MosquittoDelivery {
  std::uint64_t message = 0;
  std::uint16_t packet_id = 0;
  std::uint8_t qos = 0;
  MosquittoPhase phase{};
  bool retain = false;
  bool incoming = false;  // Whether the message goes from the client to the broker.
  ByteView client;
  ByteView properties;
};

struct MosquittoRetained {
  std::uint64_t message = 0;
};

struct MosquittoSubscription {
  std::uint32_t identifier = 0;
  std::uint8_t qos = 0;
  std::uint8_t options = 0;
  ByteView client;
  ByteView filter;
};

struct MosquittoClient {
  std::int64_t expires_at_s = 0;  // The expiry time; 0 if connected, or if it never expires.
  std::uint32_t expiry_s = 0;
  ByteView client;
  ByteView user;
};

struct MosquittoConfiguration {
  std::uint8_t message_id_size = 0;
  bool is_clean_shutdown = false;  // False if Mosquitto kept running after it saved the file.
};

struct MosquittoDamage {};  // A chunk whose fields exceed its length.

struct MosquittoUnknownChunk {
  std::uint32_t kind = 0;
};

using MosquittoChunk =
    std::variant<MosquittoConfiguration, MosquittoMessage, MosquittoDelivery, MosquittoRetained,
                 MosquittoSubscription, MosquittoClient, MosquittoDamage, MosquittoUnknownChunk>;

// Iterates over the chunks of a database. The chunks point into the database's bytes.
class MosquittoChunksView {
 public:
  // Returns a view of the database's chunks. Fails unless its header is that of format 5 or 6.
  static Result<MosquittoChunksView> open(ByteView database);

  // Parses and returns the next chunk, or nullopt at the end of the file.
  std::optional<MosquittoChunk> next();
  // Returns the size in bytes of an incomplete last chunk, once next() has reached the end; else 0.
  [[nodiscard]] std::size_t torn_size() const { return torn_size_; }

 private:
  explicit MosquittoChunksView(ByteView chunks);
  MosquittoChunk read(std::uint32_t kind, Reader& fields);
  std::uint64_t native_u64(Reader& reader) const;
  std::int64_t native_time(Reader& reader) const;
  static MosquittoChunk configuration(Reader& reader);
  MosquittoChunk message(Reader& reader) const;
  MosquittoChunk delivery(Reader& reader) const;
  MosquittoChunk client(Reader& reader) const;

  Reader rest_;
  std::uint32_t format_ = 0;
  bool big_endian_ = false;
  std::size_t torn_size_ = 0;
};

}  // namespace tandemq
