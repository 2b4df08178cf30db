// Input: the bytes that a stranger sends to an HTTP server. The request does not depend on how the
// bytes are divided, stays within its limits, and cannot add a line to the head of a response.
#include "admin/http/incoming_request.hpp"
#include "admin/http/outgoing_response.hpp"
#include "base/ensure.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace {

tandemq::IncomingRequest read_in_steps(std::string_view bytes, std::size_t step) {
  using namespace tandemq;
  RequestReader reader;
  std::size_t taken = 0;
  while (!reader.is_ready() && taken < bytes.size()) {
    const std::string_view part = bytes.substr(taken, std::min(step, reader.room()));
    reader.add(part);
    taken += part.size();
  }
  ENSURE(taken <= kRequestHeadMax + kSmallBodyMax, "a stranger's input is bounded");
  if (!reader.is_ready()) reader.abandon();
  ENSURE(reader.is_ready() != bytes.empty(), "only a silent client gets no answer");
  return reader.request();
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace tandemq;
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  const IncomingRequest request = read_in_steps(bytes, kSmallBodyMax);
  const IncomingRequest divided = read_in_steps(bytes, 1 + size % 7);
  ENSURE(request.error_status == divided.error_status && request.path == divided.path &&
             request.cookie("tandemq") == divided.cookie("tandemq") &&
             request.is_cross_origin() == divided.is_cross_origin() &&
             request.has_foreign_host() == divided.has_foreign_host(),
         "the head does not depend on the division");
  if (request.error_status == 0 && request.content_length <= kSmallBodyMax)
    ENSURE(request.body.size() == request.content_length && request.body == divided.body,
           "a small body is complete");
  OutgoingResponse response;
  response.set_header("Location", request.host + request.path + request.body);
  const std::string head = response.text_for(request);
  ENSURE(std::count(head.begin(), head.end(), '\n') == 5, "a status, three fields, an empty line");
  return 0;
}
