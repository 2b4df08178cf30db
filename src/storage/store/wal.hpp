// Wal: the write-ahead log, to which every commit goes. It is a series of append-only segment files
// (wal_segment.hpp) that are deleted whole. records-00000000000000000017 begins with record 17, and
// ends before the first record of the next segment. The file log-end (wal_end.hpp) says how far the
// log must reach, so that open() can tell an interrupted write from damage.
//
// We do not use RocksDB's log, because replication, backups and the archive need to read records by
// LSN long after they were written. As keys in RocksDB, records were written twice: to its log, and
// again to a table file. Here a commit is one pwritev() and at most one fdatasync(). The price is
// that recovery from torn writes is our own code. docs/concepts/durability.md lists the drawbacks.
//
// Owned by RocksStore. One thread at a time calls append(), append_syncs(), trim() and cut(). Any
// thread may call sync(), read(), copy_to() and check_files(). A failed write ends the process.
#pragma once

#include "base/os/descriptor.hpp"
#include "base/os/files.hpp"
#include "base/result.hpp"
#include "storage/journal/record.hpp"
#include "storage/store/wal_end.hpp"
#include "storage/store/wal_segment.hpp"
#include "storage/store/wal_sizes.hpp"
#include "storage/store/wal_spares.hpp"

#include <atomic>
#include <cstdint>
#include <functional>
#include <future>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include <unistd.h>

struct iovec;

namespace tandemq {

class Wal {
 public:
  static constexpr std::uint64_t kSegmentBytes = 64ULL << 20;
  using Visit = std::function<bool(Lsn, ByteView)>;

  struct Options {
    std::string directory;
    // Receives a message for each unreadable part, which is skipped. If null, damage is an error.
    std::function<void(const std::string&)> skipped;
    std::uint64_t segment_bytes = kSegmentBytes;
    bool read_only = false;  // If set, open() changes no file.
    std::uint64_t boot = this_boot();
    ReadAt read_at = ::pread;
    std::launch spare_launch = std::launch::async | std::launch::deferred;  // See WalSpares.
  };
  // Opens the log, and removes an interrupted write from its end. Changes no file if it finds
  // damage, which includes read errors and missing files. A segment of another format and an error
  // such as EACCES are not damage, and make it fail even with `skipped`.
  static Result<std::unique_ptr<Wal>> open(Options options);
  static bool is_wal_file(const std::string& path);
  ~Wal();
  Wal(const Wal&) = delete;
  Wal& operator=(const Wal&) = delete;

  // Appends records with consecutive LSNs in one write, without a sync.
  void append(std::span<const Record> records);
  // Returns whether the next append() will begin a segment, which takes several syncs.
  [[nodiscard]] bool append_syncs() const {
    return !newest_ || last_lsn() == 0 || segments_.back().size >= options_.segment_bytes;
  }
  // Syncs all appended records to disk, and blocks until that is done.
  void sync();
  // Sets whether the records will soon be read. If not, large syncs drop them from the page cache.
  // Any thread.
  void set_has_readers(bool has_readers) { has_readers_ = has_readers; }
  // Calls `visit` with each record from `from` on, until it returns false. Fails if a record has
  // been trimmed or is unreadable.
  Result<void> read(Lsn from, const Visit& visit) const;
  // Removes all records before `before`, and deletes or recycles the segments that have no others.
  void trim(Lsn before);
  // Deletes the segments that wait to be recycled. Any thread.
  void reclaim() const { spares_.remove_files(); }
  // Removes all records from `from` on, even if it returns an error. The error means that a part of
  // the remaining log is unreadable.
  Result<void> cut(Lsn from);
  // Keeps trim() from deleting segment files for as long as the returned token exists.
  [[nodiscard]] std::shared_ptr<const void> hold() const { return held_; }
  // Copies the log to another directory, with hard links for complete segments where possible. The
  // caller must keep a token from hold() meanwhile.
  Result<void> copy_to(const std::string& directory) const;
  // Ends the process if a file of the log has been deleted, or if one that is open has been
  // replaced. append() checks the newest segment itself. Also brings log-end up to date.
  void check_files();

  [[nodiscard]] Lsn first_lsn() const { return first_lsn_.load(); }
  [[nodiscard]] Lsn last_lsn() const { return last_lsn_.load(); }
  [[nodiscard]] Lsn synced_lsn() const { return synced_lsn_.load(); }
  [[nodiscard]] std::uint64_t bytes() const { return bytes_.load(); }
  // Returns the number of bytes that have been appended since open().
  [[nodiscard]] std::uint64_t appended_bytes() const { return appended_bytes_.load(); }
  // Returns the size in bytes of the interrupted write that open() found at the end, or 0.
  [[nodiscard]] std::uint64_t torn_bytes() const { return torn_bytes_; }
  // Returns whether open(), with `skipped`, found records to be missing after the last readable
  // one.
  [[nodiscard]] bool lacks_tail() const { return lacks_tail_; }

 private:
  static constexpr std::uint64_t kMarkEveryBytes = 64U << 10U;

  struct Findings;  // The damage and errors that open() has found.
  struct Mark {     // The offset of a record, or of the group that begins with it.
    Lsn lsn = 0;
    std::uint64_t offset = 0;
  };
  struct SegmentFile {
    Lsn first = 0;
    std::uint64_t size = 0;
    std::uint64_t salt = kNoSalt;
    std::vector<Mark> marks;
    std::uint64_t small_bytes = 0;   // The part of `size` that this run has written in small syncs.
    mutable bool is_copied = false;  // A backup may be reading the file.
  };
  struct Place {  // The position at which to start reading a segment.
    WalSegmentReader::Place begin;
    Lsn end = 0;  // The first record of the next segment.
  };

  explicit Wal(Options options) : options_(std::move(options)) {}
  void find_segments(Findings& findings);
  std::optional<WalEnd> read_end(Findings& findings) const;
  std::string read_stale_sums(Findings& findings) const;
  void read_headers(const std::optional<WalEnd>& end, Findings& findings);
  Lsn scan_newest(Lsn required, Findings& findings);
  static std::string missing_records(Lsn first, Lsn end);
  Result<void> damage_found(const std::string& message) const;

  [[nodiscard]] std::string path_of(Lsn first) const;
  [[nodiscard]] std::string end_path() const { return options_.directory + "/" + kWalEndFile; }
  [[nodiscard]] Place place_of(Lsn lsn) const;
  // Visits the records of one segment from `next` on, and advances `next`. Returns false if the
  // visitor has stopped.
  Result<bool> read_segment_from(Lsn& next, Lsn end, const Visit& visit) const;
  void prepare_append(Lsn first);
  void begin_segment(Lsn first);
  void open_newest();
  void check_newest() const;
  void open_end();
  bool write_end(Lsn limit = UINT64_MAX);
  void drop_newest();
  void delete_segments(const std::vector<SegmentFile>& ended);
  Result<void> shorten_newest(Lsn from);
  void write_all(std::vector<iovec> parts, std::uint64_t offset);
  void zero_ahead(std::uint64_t end);
  void allocate_ahead(std::uint64_t offset, std::uint64_t end);
  void zero_stale_pages(std::uint64_t end);
  [[nodiscard]] std::string padding_after(std::uint64_t offset, std::uint64_t bytes,
                                          Lsn next) const;
  void publish(Lsn last);

  const Options options_;
  const std::shared_ptr<const int> held_ = std::make_shared<const int>(0);
  std::string headers_;              // The buffer for the headers of one append().
  std::uint64_t zeroed_end_ = 0;     // The end of the preallocated zeros in the newest segment.
  std::uint64_t stale_end_ = 0;      // The end of its old content, if it is recycled.
  std::string padding_;              // The empty groups after its last record; see padding_after().
  std::uint64_t allocated_end_ = 0;  // See allocate_ahead().
  std::uint64_t torn_bytes_ = 0;
  bool lacks_tail_ = false;
  WalSizes sizes_;
  WalSpares spares_{options_.directory, options_.segment_bytes, options_.spare_launch};
  std::future<void> closing_;  // See delete_segments().

  mutable std::mutex mutex_;                  // Guards the next two.
  std::vector<SegmentFile> segments_;         // Oldest first.
  std::shared_ptr<const Descriptor> newest_;  // If null, append() starts a new segment.

  std::mutex names_mutex_;  // Keeps check_files() out while files come and go. Locked first.
  std::string newest_path_;
  FileId newest_id_;

  std::mutex end_mutex_;            // Guards the next three, and orders the writes of log-end.
  Descriptor end_file_;             // The file log-end.
  std::optional<WalEnd> last_end_;  // Its content, once this object has written it.
  std::uint64_t newest_salt_ = kNoSalt;

  std::mutex sync_mutex_;  // Held during a sync; guards the next one.
  std::uint64_t appended_at_sync_ = 0;
  std::atomic<std::uint64_t> last_sync_bytes_{0};  // The bytes that the last sync covered.

  std::atomic<bool> has_readers_{true};
  std::atomic<Lsn> first_lsn_{1};
  std::atomic<Lsn> last_lsn_{0};
  std::atomic<Lsn> synced_lsn_{0};
  std::atomic<std::uint64_t> bytes_{0};
  std::atomic<std::uint64_t> appended_bytes_{0};
};

}  // namespace tandemq
