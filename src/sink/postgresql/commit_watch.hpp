// CommitWatch notices when PostgreSQL has lost committed rows, as an asynchronous standby does when
// it is promoted. A server loses only the end of its log, so one row of the last commit stands for
// all earlier rows. Every INSERT looks for that row, because a pooler can change the server without
// closing the connection. A row that vanishes while its server keeps running was deleted on
// purpose. A plain value; pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace tandemq {

struct RowKey {
  std::int64_t time_us = 0;  // Unix time.
  std::int64_t id = 0;

  bool operator==(const RowKey&) const = default;
};

// The result of one committed INSERT.
struct Commit {
  std::uint64_t rows = 0;       // The number of rows inserted, excluding duplicates.
  std::int64_t server = 0;      // The server's start time, which identifies one run of one server.
  bool found_watched = false;   // Whether CommitWatch::row() was in the table before the INSERT.
  std::optional<RowKey> row{};  // An inserted row, or else a duplicate that was in the table.
};

class CommitWatch {
 public:
  CommitWatch() = default;
  // Continues from the position() of an earlier watch. Ignores any other text.
  explicit CommitWatch(std::string_view position);

  void observe(const Commit& commit);
  // Returns the details of a loss for the operator, once, or an empty text.
  std::string take_loss();

  [[nodiscard]] const RowKey& row() const { return row_; }
  // Returns the state as a text for the broker to keep (mqtt/identity.hpp).
  [[nodiscard]] std::string position() const;

 private:
  RowKey row_;
  std::int64_t server_ = 0;  // The server that last had the row; 0 if no row is watched.
  std::string loss_;
};

}  // namespace tandemq
