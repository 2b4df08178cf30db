// The three sources of `explain`: the History of recent packets, the log and the timeline. The core
// thread supplies the History page by page, and the others are read on the request's thread. All
// times are log time.
#pragma once

#include "admin/handlers/context.hpp"
#include "base/result.hpp"
#include "diagnostics/explain.hpp"
#include "timeline/entry.hpp"

#include <cstddef>
#include <string>
#include <vector>

namespace tandemq {

struct ExplainQuery {
  std::string client_id;  // Empty for all clients.
  std::string topic;      // Empty for all topics.
  Instant since;
  Instant until = Instant::never();
  std::size_t rows_max = 0;
};

// The range that was searched, so that an empty result is not misread. A time is never() if
// nothing was read from its source.
struct SearchRange {
  Instant events_since = Instant::never();
  Instant records_since = Instant::never();
  Instant timeline_since = Instant::never();
  std::vector<std::string> gaps;  // Sentences about events that may be missing.
};

// Returns the client's events in the period from all sources, oldest first. There may be more than
// `rows_max`. Fails if the core thread does not respond.
Result<std::vector<HistoryRow>> read_client_rows(const AdminContext& admin,
                                                 const ExplainQuery& query,
                                                 const ClientSnapshot& snapshot,
                                                 SearchRange& range);

struct TopicRows {
  std::vector<HistoryRow> rows;  // Oldest first.
  Instant last_logged;           // The time of the topic's last message in the log, or zero.
};
// Returns the topic's events as read_client_rows() returns those of a client.
Result<TopicRows> read_topic_rows(const AdminContext& admin, const ExplainQuery& query,
                                  SearchRange& range);

// Returns the time of the topic's last message in the History, or zero.
Result<Instant> last_published(Runner& runner, const std::string& topic, std::size_t rows_max);

// Returns the selected entries of the query's period, oldest first. An unreadable timeline is
// noted in `range`, because the other sources still give an answer.
std::vector<timeline::Entry> read_entries(const AdminContext& admin, const ExplainQuery& query,
                                          timeline::Query selection, SearchRange& range);

}  // namespace tandemq
