// WalSpares: trimmed WAL segments that wait to be overwritten, as with PostgreSQL's wal_recycle.
// Small commits must not grow their file, and filling a new file with zeros writes the log twice.
//
// Recovery recognises an interrupted write by its sectors of zeros. In a recycled segment such a
// sector has its old content instead, so the file log-sectors keeps a checksum of each old sector
// (see stale_sector_sums()). No failure here is an error, because Wal can always create a new file.
// Owned by Wal, and used on the thread that appends. Each spare is prepared on a thread of its own.
#pragma once

#include <array>
#include <cstdint>
#include <future>
#include <string>

namespace tandemq {

inline constexpr const char* kWalSectorsFile = "log-sectors";

class WalSpares {
 public:
  WalSpares(std::string directory, std::uint64_t segment_bytes, std::launch launch);
  ~WalSpares();  // Deletes the spares of this run.

  // Renames the trimmed segment, and begins to prepare it. Returns false instead if there are
  // enough spares, or if the file has another name, for example in a backup.
  bool add(const std::string& path);
  // Turns a prepared spare into the segment `path`, whose first page has only `header`. The
  // previous segment must be full and synced. Returns the size of the file, or 0 if no spare is
  // ready.
  std::uint64_t take(const std::string& path, std::string header);
  // Deletes the files of all spares. Any thread.
  void remove_files() const;
  [[nodiscard]] std::string sums_path() const { return directory_ + "/" + kWalSectorsFile; }

 private:
  // The log is trimmed after each flush of the tables, which comes every two segments.
  static constexpr std::size_t kCount = 2;

  [[nodiscard]] std::string path_of(std::size_t slot) const;
  void remove_files(std::size_t slot) const;

  const std::string directory_;
  const std::uint64_t size_;  // Whole pages, and no more than a full segment overwrites.
  const std::launch launch_;
  std::array<std::future<bool>, kCount> prepared_;  // Not valid while the slot is empty.
};

}  // namespace tandemq
