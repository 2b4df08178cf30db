#include "sink/postgresql/commit_watch.hpp"

#include "base/fmt.hpp"
#include "base/format.hpp"
#include "base/text.hpp"

#include <utility>

namespace tandemq {

CommitWatch::CommitWatch(std::string_view position) {
  const auto time_us = parse_number<std::int64_t>(take_until(position, ' '));
  const auto id = parse_number<std::int64_t>(take_until(position, ' '));
  const auto server = parse_number<std::int64_t>(position);
  if (!time_us || *time_us < 0 || !id || !server) return;
  row_ = {*time_us, *id};
  server_ = *server;
}

std::string CommitWatch::position() const {
  return fmt::format("{} {} {}", row_.time_us, row_.id, server_);
}

void CommitWatch::observe(const Commit& commit) {
  const bool survives = server_ != 0 && commit.found_watched;
  if (server_ != 0 && !survives && commit.server != server_)
    loss_ = fmt::format(
        "after a failover or restart of the database, the last committed row (time {}, id {}) is "
        "missing, and so may be any number of rows before it",
        format_rfc3339(Instant{row_.time_us / 1'000}), row_.id);
  // A duplicate may come from an earlier commit than the watched row.
  if (commit.row && (commit.rows > 0 || !survives || commit.row->id > row_.id)) row_ = *commit.row;
  server_ = commit.row || survives ? commit.server : 0;
}

std::string CommitWatch::take_loss() {
  return std::exchange(loss_, {});
}

}  // namespace tandemq
