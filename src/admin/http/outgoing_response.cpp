#include "admin/http/outgoing_response.hpp"

#include "outbound/http_message.hpp"

#include <zlib.h>

namespace tandemq {
namespace {

// Returns "" if zlib lacks memory, or cannot take so many bytes at once.
std::string gzip_of(const std::string& bytes) {
  constexpr int kGzipWindowBits = MAX_WBITS + 16;  // The 16 selects the gzip format.
  constexpr int kDefaultMemoryLevel = 8;
  z_stream zlib{};
  if (bytes.size() > INT32_MAX ||
      deflateInit2(&zlib, Z_DEFAULT_COMPRESSION, Z_DEFLATED, kGzipWindowBits, kDefaultMemoryLevel,
                   Z_DEFAULT_STRATEGY) != Z_OK)
    return {};
  std::string packed(deflateBound(&zlib, bytes.size()), '\0');
  zlib.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(bytes.data()));
  zlib.avail_in = static_cast<uInt>(bytes.size());
  zlib.next_out = reinterpret_cast<Bytef*>(packed.data());
  zlib.avail_out = static_cast<uInt>(packed.size());
  const bool is_complete = deflate(&zlib, Z_FINISH) == Z_STREAM_END;
  packed.resize(is_complete ? zlib.total_out : 0);
  deflateEnd(&zlib);
  return packed;
}

}  // namespace

std::string OutgoingResponse::text_for(const IncomingRequest& request) const {
  const std::string packed = request.accepts_gzip && !body.empty() ? gzip_of(body) : "";
  const std::string& content = packed.empty() ? body : packed;
  const std::string length = std::to_string(stream_size.value_or(content.size()));
  HttpFields fields(headers.begin(), headers.end());
  fields.emplace_back("Connection", "close");
  if (!type.empty()) fields.emplace_back("Content-Type", type);
  if (!packed.empty()) fields.emplace_back("Content-Encoding", "gzip");
  if (stream && !stream_size) {
    fields.emplace_back("Transfer-Encoding", "chunked");
  } else if (status != 304) {  // The length would be that of the cached body (RFC 9110, 8.6).
    fields.emplace_back("Content-Length", length);
  }
  std::string text = http_response_head(status, fields);
  if (request.method != "HEAD") text += content;
  return text;
}

}  // namespace tandemq
