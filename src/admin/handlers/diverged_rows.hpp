// DivergedRows: describes a diverged tail of the log, one row per mutation. Sessions that were
// opened in the tail show their client id. Others show only their number, which may since have been
// reused. Owned by one `diverged show` request; its thread.
#pragma once

#include "base/json.hpp"
#include "storage/journal/record.hpp"

#include <map>
#include <string>
#include <vector>

namespace tandemq {

class DivergedRows {
 public:
  explicit DivergedRows(bool messages_only) : messages_only_(messages_only) {}

  void append_rows(const OpenedRecord& record, std::vector<Json>& rows);

 private:
  [[nodiscard]] std::string client_of(SessionId session) const;

  bool messages_only_;
  std::map<SessionId, std::string> clients_;  // The client ids of sessions opened in the tail.
};

}  // namespace tandemq
