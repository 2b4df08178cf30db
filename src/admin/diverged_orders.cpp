#include "admin/diverged_orders.hpp"

#include "broker/operate.hpp"
#include "recovery/diverged.hpp"
#include "recovery/set_aside.hpp"
#include "topic/name.hpp"

#include <algorithm>
#include <utility>
#include <vector>

namespace tandemq {
namespace {

using NoteStatus = SetAsideNote::Status;

constexpr std::size_t kReplayPageBytes = 1U << 20U;

// The replay of one tail. It sends a page, waits for its commit, and then records its progress, so
// a crash repeats one page at most.
class TailReplay {
 public:
  TailReplay(std::string path, std::vector<std::string> filters)
      : path_(std::move(path)), filters_(std::move(filters)), note_(read_note(path_)) {}

  Result<void> run(const DeliverFunction& deliver, Json& totals) {
    const auto all = note_.progress.find("");
    if (auto opened = reader_.open(path_, all == note_.progress.end() ? 0 : all->second); !opened)
      return opened;
    while (!reader_.at_end()) {
      const Result<std::string> page = read_page();
      if (!page) return tl::unexpected(page.error());
      if (page->empty()) break;
      Json arguments = Json::object();
      put_payload(arguments, "payload", *page);
      const Result<Json> done = deliver(arguments);
      if (!done) return tl::unexpected(done.error());
      add_counts(totals, *done);
      if (is_automatic() && !part_of(*done, "reasons").empty()) note_.needs_review = true;
      for (const std::string& filter : filters_)
        note_.progress[filter] = std::max(note_.progress[filter], reader_.offset());
      if (auto written = write_note(path_, note_); !written) return written;
    }
    // Without a person, the problem ends only if the replay has brought everything back.
    if (is_automatic() && (has_left_some_ || note_.needs_review || note_.progress.empty()))
      return {};
    note_.status = NoteStatus::replayed;
    return write_note(path_, note_);
  }

 private:
  [[nodiscard]] bool is_automatic() const { return !filters_.front().empty(); }

  Result<std::string> read_page() {
    std::string page;
    Writer writer(page);
    for (std::size_t work = 0;
         !reader_.at_end() && work < kOperatePage && page.size() < kReplayPageBytes;) {
      const Result<ReplayedMessage> one = reader_.next();
      if (!one) return tl::unexpected(one.error());
      const auto covers = [&](const std::string& filter) {
        return filter.empty() || matches(filter, one->message.topic);
      };
      const auto has_passed = [&](const auto& pass) {
        return pass.second >= reader_.offset() && covers(pass.first);
      };
      if (std::ranges::any_of(note_.progress, has_passed)) continue;
      if (std::ranges::none_of(filters_, covers)) {
        has_left_some_ = true;
        continue;
      }
      write_replayed(writer, *one);
      work += std::max<std::size_t>(one->receivers.size(), 1);
    }
    return page;
  }

  const std::string path_;
  const std::vector<std::string> filters_;
  SetAsideNote note_;
  ReplayReader reader_;
  bool has_left_some_ = false;
};

// The readable part of damaged data has been replayed by now, but the operator must know.
Result<void> check_intact(const std::string& directory, const std::string& path) {
  for (const DivergedTail& tail : list_diverged(directory).value_or(std::vector<DivergedTail>()))
    if (path.ends_with("/" + tail.name) && !tail.damage.empty())
      return failure("{} What could be read has been replayed.", tail.damage);
  return {};
}

Result<void> dismiss_tail(const std::string& path) {
  SetAsideNote note = read_note(path);
  note.status = NoteStatus::dismissed;
  return write_note(path, note);
}

}  // namespace

Result<Json> execute_diverged_order(const std::string& directory, const Json& order,
                                    const DeliverFunction& deliver) {
  const std::string verb = text_of(order, "verb");
  const std::string name = text_of(order, "name");
  if (verb == "delete")
    return delete_diverged(directory, name).map([&] { return Json{{"deleted", name}}; });
  std::vector<std::string> paths;
  if (name.empty()) {
    for (const auto& [path, note] : open_notes(directory)) paths.push_back(path);
    // The names hold numbers, so their order is not that of time.
    std::ranges::sort(paths, {}, [](const std::string& path) { return read_note(path).first_at; });
  } else {
    const Result<std::string> path = diverged_path(directory, name);
    if (!path) return tl::unexpected(path.error());
    paths.push_back(*path);
  }
  if (verb == "dismiss") {
    for (const std::string& path : paths)
      if (const auto done = dismiss_tail(path); !done) return tl::unexpected(done.error());
    return Json{{"dismissed", paths.size()}};
  }
  if (verb != "replay") return failure("Do both nodes have the same version?");
  Json totals{{"published", 0}, {"no_subscriber", 0}, {"skipped", 0}};
  for (const std::string& path : paths) {
    Result<void> done =
        TailReplay(path, order.value("filters", std::vector<std::string>{""})).run(deliver, totals);
    if (done && !name.empty()) done = check_intact(directory, path);
    if (!done) return tl::unexpected(done.error());
  }
  return totals;
}

void add_counts(Json& totals, const Json& more) {
  for (const auto& [key, value] : more.items()) {
    if (!totals.contains(key)) {
      totals[key] = value;
    } else if (value.is_object()) {
      add_counts(totals[key], value);
    } else if (value.is_number()) {
      totals[key] = totals[key].get<std::uint64_t>() + value.get<std::uint64_t>();
    }
  }
}

Result<Json> diverged_list_rows(const std::string& directory, const std::string& node) {
  const auto tails = list_diverged(directory);
  if (!tails) return tl::unexpected(tails.error());
  Json rows = Json::array();
  for (const DivergedTail& tail : *tails) {
    const NoteStatus status = read_note(directory + "/" + tail.name).status;
    Json row{{"name", tail.name},
             {"node", node},
             {"state", SetAsideNote::kStatusNames.at(static_cast<std::size_t>(status))},
             {"contents", tail.is_full_copy ? "everything" : "the end of the log"},
             {"term", tail.term},
             {"first_lsn", tail.first},
             {"last_lsn", tail.last},
             {"records", tail.records},
             {"messages", tail.messages},
             {"bytes", tail.bytes}};
    if (!tail.is_full_copy) row["first_at"] = tail.first_at.ms;
    row["last_at"] = tail.last_at.ms;
    if (!tail.damage.empty()) row["damage"] = tail.damage;
    rows.push_back(std::move(row));
  }
  return rows;
}

}  // namespace tandemq
