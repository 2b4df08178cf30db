#include "tests/sim/faulty_disk.hpp"

#include "storage/store/damage_report.hpp"

#include <utility>

namespace tandemq::sim {
namespace {

tl::unexpected<Error> disk_error(DamageReport& damage) {
  damage.report("a block cannot be read");
  return failure("a block cannot be read", Error::Cause::damage);
}

// RocksDB verifies each block that it passes on, so a flipped bit is a read error here.
class FaultySnapshot final : public TableSnapshot {
 public:
  FaultySnapshot(const Store& store, const ReadFault& fault)
      : snapshot_(store.snapshot()), damage_(store.damage()), fault_(fault) {}

  Result<void> read(Table table, ByteView after,
                    const std::function<bool(ByteView, ByteView)>& visit) const override {
    if (fault_ == ReadFault::errors ||
        (fault_ == ReadFault::flipped_rows && table == Table::messages))
      return disk_error(damage_);
    return snapshot_->read(table, after, visit);
  }
  [[nodiscard]] std::uint64_t rows() const override { return snapshot_->rows(); }
  [[nodiscard]] std::uint64_t bytes() const override { return snapshot_->bytes(); }

 private:
  const std::unique_ptr<TableSnapshot> snapshot_;
  DamageReport& damage_;
  const ReadFault& fault_;
};

}  // namespace

Result<void> FaultyDisk::read(Lsn from, const std::function<bool(Lsn, ByteView)>& visit) const {
  if (fault_ == ReadFault::errors) return disk_error(damage());
  return store_.read(from, visit);
}

Result<TableRow> FaultyDisk::find(Table table, ByteView key) const {
  if (fault_ == ReadFault::errors) return disk_error(damage());
  Result<TableRow> row = store_.find(table, key);
  if (fault_ == ReadFault::flipped_rows && row && !row->value.empty())
    row->value[row->value.size() / 2] ^= 1;
  return row;
}

std::unique_ptr<TableSnapshot> FaultyDisk::snapshot() const {
  return std::make_unique<FaultySnapshot>(store_, fault_);
}

}  // namespace tandemq::sim
