// Input: a role.events file of the preview, or one of its lines without the checksum.
#include "base/checksum.hpp"
#include "base/ensure.hpp"
#include "base/text.hpp"
#include "failover/role_event.hpp"

#include <cstddef>
#include <cstdint>
#include <string>

using namespace tandemq;
using namespace tandemq::failover;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string text(reinterpret_cast<const char*>(data), size);
  for (const std::string& whole : {text, format_hex(checksum(text)) + "\t" + text})
    ENSURE(read_role_events(whole).size() <= split_lines(whole).size(), "a line has one event");
  return 0;
}
