// Converts a mosquitto.db, the database of Mosquitto 1.6 to 2.1 (formats 5 and 6), into importable
// lines. A pure function of the file's content; any thread.
//
// The file consists of chunks. Each has its own length, so a damaged one does not hide the next.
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
// in which the message ids and times are plausible. Times are in seconds since the epoch.
#pragma once

#include "admin/migrate/mosquitto/mosquitto_db_lines.hpp"
#include "base/result.hpp"

#include <string>
#include <vector>

namespace tandemq {

// Converts the content of a mosquitto.db into importable lines, and passes them to `sinks`. Returns
// notes for the operator on the data that were left out, or that such a file never holds. Fails if
// the file is not a mosquitto.db of a supported format.
Result<std::vector<std::string>> read_mosquitto_db(ByteView database,
                                                   const MosquittoDbOptions& options,
                                                   const MosquittoSinks& sinks);

}  // namespace tandemq
