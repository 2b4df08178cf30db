#include "storage/store/read_failure.hpp"

#include "base/os/descriptor.hpp"

#include <cerrno>
#include <system_error>

#include <fcntl.h>

namespace tandemq {

// RocksDB passes errno on only as text. It reports damage in too many ways to list them, so this
// lists the other causes.
Error::Cause cause_of(const std::string& error) {
  for (const int cause :
       {EMFILE, ENFILE, ENOMEM, EACCES, EPERM, EROFS, ENOSPC, EDQUOT, ESTALE, ETIMEDOUT, ENOTCONN})
    if (error.find(std::generic_category().message(cause)) != std::string::npos)
      return Error::Cause::system;
  return Error::Cause::damage;
}

void report_read_failure(DamageReport& damage, const std::string& error) {
  if (cause_of(error) != Error::Cause::damage) return;
  // The advice is for a node that is starting. A running node gives its own.
  damage.report(error.substr(0, error.find(kRepairAdvice)));
}

void evict_from_page_cache(const std::string& path) {
  if (const auto file = Descriptor::open(path, O_RDONLY))
    ::posix_fadvise(file.number(), 0, 0, POSIX_FADV_DONTNEED);
}

}  // namespace tandemq
