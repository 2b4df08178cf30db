#include "core/table_writer.hpp"

#include <utility>

namespace tandemq {

TableWriter::TableWriter(Store& store, DiskOperation& operation, std::function<void()> written)
    : store_(store), operation_(operation), written_(std::move(written)) {
  worker_.start("tables");
}

void TableWriter::write(TableChanges&& changes) {
  worker_.post([this, round = std::move(changes)] {
    const DiskOperation::Scope watched(operation_);
    store_.write_tables(round);
    written_();
  });
}

void TableWriter::reclaim() {
  worker_.post([this] {
    const DiskOperation::Scope watched(operation_);
    store_.reclaim();
  });
}

}  // namespace tandemq
