// Database runs the sink's SQL statements. Its calls block, so it runs on its own thread. A
// lost connection is restored by the next call. Owned by a SinkService, and used only on its
// database thread.
#pragma once

#include "base/result.hpp"
#include "mqtt/topic/sparkplug_decoder.hpp"
#include "sink/postgresql/postgresql_settings.hpp"
#include "sink/postgresql/sink_columns.hpp"
#include "sink/postgresql/sink_store.hpp"
#include "sink/postgresql/sql_connection.hpp"

#include <chrono>
#include <cstdint>
#include <span>
#include <string>

namespace tandemq {

class Database {
 public:
  static constexpr std::uint64_t kCountMax = 10'000;

  explicit Database(const PostgresqlSettings& settings);

  // Inserts the rows, connecting first if necessary, and returns their count or the error; see
  // store_rows(). With no rows, only checks that writing would work. `watch` observes each commit.
  StoredRows write(std::span<SinkRow> rows, CommitWatch& watch);
  // Returns the number of rows in the table of refused rows, up to kCountMax. write() updates it
  // every few seconds.
  [[nodiscard]] std::uint64_t refused_count() const { return refused_count_; }
  // Makes the next writes look up Sparkplug births in the table again.
  void forget_births() { sparkplug_.forget_births(); }

 private:
  Result<void> connect();
  // Connects, creates the table if necessary, and runs an empty INSERT. That reveals missing
  // columns and privileges before the first message arrives.
  Result<void> check(CommitWatch& watch);
  Result<bool> exists(const std::string& table);
  Result<void> create_if_missing(const std::string& table, const std::string& statement);
  // Fills in the JSON and the value of the rows that have Sparkplug payloads.
  Result<void> decode_sparkplug(std::span<SinkRow> rows);
  // Returns the payload of the birth that was in effect at this Unix time, or "" if there is none.
  Result<std::string> find_birth(const std::string& topic, std::int64_t time_ms);
  Insertion insert(std::span<const SinkRow> rows, CommitWatch& watch);
  Insertion probe(std::int64_t time_ms);
  Insertion keep(const RefusedRows& refused);
  // Runs a statement that is safe to repeat, and connects first if necessary.
  SqlResponse execute(const std::string& statement, const ColumnArrays& parameters);
  void count_refused();

  const PostgresqlSettings& settings_;
  const std::string insert_;
  const std::string refused_table_;
  SqlConnection connection_;
  SparkplugDecoder sparkplug_;
  bool ready_ = false;        // Whether the last INSERT succeeded.
  std::size_t failures_ = 0;  // The number of failed batches.
  std::uint64_t refused_count_ = 0;
  std::chrono::steady_clock::time_point count_due_;
};

}  // namespace tandemq
