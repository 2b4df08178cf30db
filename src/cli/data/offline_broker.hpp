// OfflineBroker: takes an import into the store of a data.dir that no broker serves, by the rules
// of a running one: the same Primary and ImportCoordinator, without clients. It works on a copy in
// data.dir/import.tmp, which shares its files with the store; keep() puts it in place. Without
// keep() nothing has changed. Root does all of it as the owner of data.dir.
// Owned by main, its thread, which waits.
#pragma once

#include "base/result.hpp"
#include "base/time.hpp"
#include "config/config.hpp"
#include "core/primary.hpp"
#include "migrate/import_coordinator.hpp"
#include "os/path_owner.hpp"
#include "store/rocks_store.hpp"

#include <memory>
#include <string>

namespace tandemq {

class OfflineBroker {
 public:
  // The error says why the store cannot take an import, and what to do.
  static Result<std::unique_ptr<OfflineBroker>> open(const Config& config);
  ~OfflineBroker();
  OfflineBroker(const OfflineBroker&) = delete;
  OfflineBroker& operator=(const OfflineBroker&) = delete;

  // Takes the arguments of "import lines", and answers as a running broker.
  Result<Json> import_lines(const Json& arguments);
  Result<void> keep();

 private:
  explicit OfflineBroker(const Config& config);
  Result<void> copy_store() const;
  Result<void> recover_copy(Term term_seen);
  [[nodiscard]] Instant now() const;
  void commit();

  Config config_;
  const UnixUser owner_;
  const std::string store_directory_;
  const std::string copy_directory_;
  Milliseconds log_ahead_{};  // The time of the log before the wall clock.
  std::unique_ptr<RocksStore> store_;
  State state_;
  std::unique_ptr<Primary> primary_;
  ImportCoordinator imports_;
};

}  // namespace tandemq
