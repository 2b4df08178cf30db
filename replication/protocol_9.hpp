// Protocol9: translates frames to and from version 9 of the protocol, which has three frames in
// place of Report, and keeps most of Readiness among its settings. No other code knows that
// encoding. Pure; owned by Channel, one thread.
#pragma once

#include "replication/protocol.hpp"

#include <string>
#include <vector>

namespace tandemq {

class Protocol9 {
 public:
  // Writes the body of `frame`, or nothing if version 9 has no frame for it.
  void write(Writer& writer, const Frame& frame);
  // Parses the body of a frame, which may stand for several.
  static Result<std::vector<Frame>> read(ByteView bytes);

 private:
  void write_report(Writer& writer, const Report& report);

  std::string backups_;  // The last report of backups, which travels in each Readiness.
};

}  // namespace tandemq
