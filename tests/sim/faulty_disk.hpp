// FaultyDisk: a node's store as the threads that read it see it, with read errors and flipped bits.
// Like RocksStore, it reports a failed read as damage. The checkers read the store itself.
// Owned by a PairNode's process.
#pragma once

#include "storage/store/store.hpp"

#include <cstdint>

namespace tandemq::sim {

enum class ReadFault : std::uint8_t {
  none,
  errors,        // Every read fails.
  flipped_rows,  // A bit is flipped in each row of messages.
};

class FaultyDisk final : public Store {
 public:
  FaultyDisk(Store& store, const ReadFault& fault) : store_(store), fault_(fault) {}

  Result<void> read(Lsn from, const std::function<bool(Lsn, ByteView)>& visit) const override;
  [[nodiscard]] Result<TableRow> find(Table table, ByteView key) const override;
  [[nodiscard]] std::unique_ptr<TableSnapshot> snapshot() const override;

  // The rest is passed on.
  void append(std::span<const Record> records) override { store_.append(records); }
  void sync() override { store_.sync(); }
  void trim(Lsn before) override { store_.trim(before); }
  void cut(Lsn from) override { store_.cut(from); }
  [[nodiscard]] Lsn first_lsn() const override { return store_.first_lsn(); }
  [[nodiscard]] Lsn last_lsn() const override { return store_.last_lsn(); }
  [[nodiscard]] std::uint64_t log_bytes() const override { return store_.log_bytes(); }
  void flush_tables() override { store_.flush_tables(); }
  void write_tables(const TableChanges& changes) override { store_.write_tables(changes); }
  [[nodiscard]] Lsn tables_flushed_lsn() const override { return store_.tables_flushed_lsn(); }
  Result<void> read_table(Table table,
                          const std::function<bool(ByteView, ByteView)>& visit) const override {
    return store_.read_table(table, visit);
  }
  [[nodiscard]] std::uint64_t estimated_rows(Table table) const override {
    return store_.estimated_rows(table);
  }
  [[nodiscard]] DamageReport& damage() const override { return store_.damage(); }

 private:
  Store& store_;
  const ReadFault& fault_;
};

}  // namespace tandemq::sim
