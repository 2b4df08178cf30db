#include "core/table_writer.hpp"

#include "os/thread_name.hpp"

#include <utility>
#include <vector>

namespace tandemq {

TableWriter::TableWriter(Store& store, DiskOperation& operation, std::function<void()> written)
    : store_(store),
      operation_(operation),
      written_(std::move(written)),
      work_(SIZE_MAX, [this] { wake_.release(); }),
      thread_([this] {
        name_thread("tables");
        run();
      }) {}

TableWriter::~TableWriter() {
  stop();
}

void TableWriter::write(TableChanges&& changes) {
  work_.put(std::move(changes));
}

void TableWriter::reclaim() {
  work_.put(Reclaim{});
}

void TableWriter::stop() {
  if (!thread_.joinable()) return;
  work_.put(Stop{});
  thread_.join();
}

void TableWriter::run() {
  std::vector<Work> drained;
  for (bool stopping = false; !stopping;) {
    wake_.acquire();
    work_.drain(drained);
    for (Work& work : drained) {
      const DiskOperation::Scope watched(operation_);
      if (const auto* changes = std::get_if<TableChanges>(&work)) {
        store_.write_tables(*changes);
        written_();
      } else if (std::holds_alternative<Reclaim>(work)) {
        store_.reclaim();
      } else {
        stopping = true;
      }
    }
  }
}

}  // namespace tandemq
