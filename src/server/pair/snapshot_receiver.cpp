#include "server/pair/snapshot_receiver.hpp"

#include "base/fmt.hpp"
#include "storage/recovery/recover.hpp"

#include <filesystem>
#include <system_error>
#include <utility>

namespace tandemq {

SnapshotReceiver::SnapshotReceiver(std::string directory, const BufferSizes& buffers,
                                   Callbacks callbacks)
    : directory_(std::move(directory)), buffers_(buffers), callbacks_(std::move(callbacks)) {
  worker_.start("full-sync");
}

void SnapshotReceiver::begin(const SnapshotBegin& begin) {
  worker_.post([this, begin] { open(begin); });
}

// A primary that does not know that its snapshot is complete continues it over the next link.
void SnapshotReceiver::open(const SnapshotBegin& begin) {
  if (complete_) return;
  if (begin.resumed && target_ && target_->progress().snapshot == begin.snapshot) return;
  target_.reset();
  store_.reset();
  std::error_code error;
  std::filesystem::remove_all(directory_, error);
  if (error) return fail(fmt::format("{} cannot be removed: {}", directory_, error.message()));
  RocksOptions options;
  options.directory = directory_;
  options.cache_bytes = buffers_.cache_bytes;
  options.memtable_bytes = buffers_.memtable_bytes;
  auto opened = RocksStore::open(std::move(options));
  if (!opened) return fail(opened.error().text);
  store_ = std::move(*opened);
  target_.emplace(*store_, begin);
  at_ = begin.at;
}

void SnapshotReceiver::write(SnapshotRows rows) {
  worker_.post([this, piece = std::move(rows)] {
    if (!target_) return;
    if (const auto written = target_->write(piece); !written) return fail(written.error().text);
    callbacks_.written(target_->progress());
  });
}

void SnapshotReceiver::finish(const SnapshotEnd& end, std::function<Result<void>()> save_old) {
  worker_.post([this, end, save_old = std::move(save_old)] {
    if (!target_) return;
    if (const auto finished = target_->finish(end); !finished) return fail(finished.error().text);
    if (const auto verified = verify(at_); !verified) return fail(verified.error().text);
    if (const auto saved = save_old ? save_old() : Result<void>(); !saved)
      return fail("the existing data cannot be saved: " + saved.error().text);
    target_.reset();
    store_.reset();
    complete_ = true;
    callbacks_.installed(at_);
  });
}

Result<void> SnapshotReceiver::verify(const Position& at) {
  State state;
  RecoverOptions options;
  options.message_cache_bytes = 0;
  const Recovery recovery = recover(*store_, state, options);
  if (!recovery.damage.empty() || !recovery.broken.empty()) return failure(report_of(recovery));
  if (recovery.position == at) return {};
  return failure("its log position is not the announced one");
}

void SnapshotReceiver::fail(const std::string& error) {
  target_.reset();
  store_.reset();
  callbacks_.failed(error);
}

}  // namespace tandemq
