#include "storage/recovery/quarantine.hpp"

#include "base/base64.hpp"
#include "base/json.hpp"
#include "base/os/files.hpp"

namespace tandemq {

Result<void> write_quarantine(const std::string& path, const std::vector<Damage>& damage) {
  std::string text;
  for (const Damage& one : damage) {
    text += json_text({{"where", one.where},
                       {"what", one.what},
                       {"bytes_base64", encode_base64(one.bytes)}}) +
            "\n";
  }
  return write_file(path, text);
}

}  // namespace tandemq
