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
  if (cause_of(error) == Error::Cause::damage) damage.report(error);
}

Error with_repair_advice(Error error) {
  if (error.cause != Error::Cause::damage) return error;
  if (!error.text.ends_with('\n')) error.text += '\n';
  error.text +=
      "To start without the damaged data, set 'store.on_damage = quarantine' in the configuration "
      "for one start, or add --repair to the usual command line of tandemqd. The damaged data is "
      "kept in data.dir/quarantine. See docs/guides/troubleshooting.md.";
  return error;
}

void evict_from_page_cache(const std::string& path) {
  if (const auto file = Descriptor::open(path, O_RDONLY))
    ::posix_fadvise(file.number(), 0, 0, POSIX_FADV_DONTNEED);
}

}  // namespace tandemq
