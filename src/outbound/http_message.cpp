#include "outbound/http_message.hpp"

#include "base/fmt.hpp"
#include "base/text.hpp"

#include <algorithm>
#include <utility>

#include <boost/beast/core/buffers_to_string.hpp>
#include <boost/beast/http/basic_parser.hpp>
#include <boost/beast/http/chunk_encode.hpp>
#include <boost/beast/http/fields.hpp>
#include <boost/version.hpp>

namespace tandemq {
namespace {

constexpr std::string_view kLineEnd = "\r\n";
constexpr std::string_view kHeadEnd = "\r\n\r\n";
// The most bytes of a head, of the line before a chunk, or of a trailer.
constexpr std::uint32_t kUnparsedMax = 128U << 10U;
constexpr int kHttp11 = 11;  // Beast's number for HTTP/1.1.

namespace http = boost::beast::http;
using BeastError = boost::beast::error_code;
using BeastText = boost::beast::string_view;

std::string_view from_beast(BeastText text) {
  return {text.data(), text.size()};
}

BeastText to_beast(std::string_view text) {
  return {text.data(), text.size()};
}

}  // namespace

// Beast's parser with callbacks that ignore everything. Unlike http::parser, it needs no container
// of fields, which would throw an exception for a long one.
template <bool kIsRequest>
class BeastParser : public http::basic_parser<kIsRequest> {
  void on_request_impl(http::verb, BeastText, BeastText, int, BeastError&) override {}
  void on_response_impl(int, BeastText, int, BeastError&) override {}
  void on_header_impl(BeastError&) override {}
  void on_body_init_impl(const boost::optional<std::uint64_t>&, BeastError&) override {}
  std::size_t on_body_impl(BeastText bytes, BeastError&) override { return bytes.size(); }
  void on_chunk_header_impl(std::uint64_t, BeastText, BeastError&) override {}
  std::size_t on_chunk_body_impl(std::uint64_t, BeastText bytes, BeastError& error) override {
    return on_body_impl(bytes, error);
  }
#if BOOST_VERSION >= 109000
  void on_trailer_field_impl(http::field, BeastText, BeastText, BeastError&) override {}
#endif
  void on_finish_impl(BeastError&) override {}
};

struct RequestHeadParser : BeastParser<true> {
  void on_request_impl(http::verb, BeastText method, BeastText target, int version,
                       BeastError&) override {
    head.method = from_beast(method);
    head.target = from_beast(target);
    head.version = version == kHttp11 ? "HTTP/1.1" : "HTTP/1.0";
  }
  void on_field_impl(http::field known, BeastText name, BeastText value, BeastError&) override {
    if (known == http::field::transfer_encoding) has_encoding = true;
    head.fields.emplace_back(from_beast(name), from_beast(value));
  }

  HttpRequestHead head;
  bool has_encoding = false;
};

struct HttpResponseParser::Impl : BeastParser<false> {
  // Passes `unparsed` to Beast until that needs more bytes, and returns the error otherwise.
  BeastError parse() {
    if (!is_header_done() && !prepare_head()) return {};
    // Beast 1.74 fails an assertion if it is given an incomplete last chunk of fewer bytes again.
    // Beast 1.91 consumes that chunk's line by itself, so the two bytes after it must not wait.
    constexpr std::string_view kLastChunk = "0\r\n\r\n";
    if (needs_more && unparsed.starts_with('0') && unparsed.size() < kLastChunk.size()) return {};
    BeastError error;
    boost::asio::const_buffer rest(unparsed.data(), unparsed.size());
    while (!error && !is_done() && rest.size() > 0) rest += put(rest, error);
    unparsed.erase(0, unparsed.size() - rest.size());
    needs_more = error == http::error::need_more;
    // The head has ended, so it is too short to hold a version.
    if (needs_more && !is_header_done()) return http::error::bad_version;
    return needs_more ? BeastError() : error;
  }

  // Returns whether the whole head has arrived. Beast's limit applies only to a head in one piece.
  bool prepare_head() {
    // Some servers leave out the space before an empty reason phrase, which Beast requires.
    constexpr std::size_t kStatusEnd = std::string_view("HTTP/1.1 200").size();
    if (unparsed.find(kLineEnd) == kStatusEnd) unparsed.insert(kStatusEnd, 1, ' ');
    return unparsed.find(kHeadEnd) != std::string::npos;
  }

  void on_response_impl(int status, BeastText, int, BeastError&) override { head.status = status; }
  void on_field_impl(http::field known, BeastText name, BeastText value,
                     BeastError& error) override {
    if (is_header_done()) return;  // A trailer must not add to the head.
    // Beast would pass on the body of any other encoding without decoding it.
    if (known == http::field::transfer_encoding &&
        !equals_ignoring_case(from_beast(value), "chunked"))
      error = http::error::bad_transfer_encoding;
    head.fields.emplace_back(from_beast(name), from_beast(value));
  }
  void on_header_impl(BeastError&) override {
    may_continue =
        head.status < 200 || (is_done() && (chunked() || content_length().value_or(0) > 0));
  }
  std::size_t on_body_impl(BeastText bytes, BeastError&) override {
    body->append(from_beast(bytes));
    return bytes.size();
  }

  HttpResponseHead head;
  std::string unparsed;
  std::string* body = nullptr;  // The output of the current call.
  bool needs_more = false;
  // Whether more bytes may follow the response: it is an interim one, or announces a body that its
  // status forbids. The next request must not take those bytes for its own response.
  bool may_continue = false;
};

HttpResponseParser::HttpResponseParser(std::uint64_t body_max) : impl_(std::make_unique<Impl>()) {
  impl_->header_limit(kUnparsedMax);
  impl_->body_limit(body_max);
}

HttpResponseParser::~HttpResponseParser() = default;

Result<void> HttpResponseParser::put(std::string_view bytes, bool ended, std::string& body) {
  impl_->unparsed += bytes;
  impl_->body = &body;
  BeastError error = impl_->parse();
  if (error == http::error::body_limit || impl_->unparsed.size() > kUnparsedMax)
    return failure("a response that is too long");
  if (error) return failure("no valid HTTP/1.1 response: {}", error.message());
  if (ended && impl_->is_header_done() && !is_complete()) impl_->put_eof(error);
  if (ended && !is_complete()) return failure("a response that ends before it is complete");
  return {};
}

const HttpResponseHead* HttpResponseParser::head() const {
  return impl_->is_header_done() ? &impl_->head : nullptr;
}

bool HttpResponseParser::is_complete() const {
  return impl_->is_done();
}

bool HttpResponseParser::stays_open() const {
  return is_complete() && impl_->keep_alive() && impl_->unparsed.empty() && !impl_->may_continue;
}

std::string HttpResponseHead::field(std::string_view name) const {
  std::string values;
  for (const auto& [key, value] : fields)
    if (equals_ignoring_case(key, name)) append_item(values, value, ",");
  return values;
}

std::string http_text(const HttpRequest& request, const std::string& host,
                      const std::string& token) {
  std::string text =
      fmt::format("{} {} HTTP/1.1\r\nHost: {}\r\nContent-Type: {}\r\nContent-Length: {}\r\n",
                  request.method, request.path, host, request.content_type, request.body.size());
  if (!request.from.empty()) text += fmt::format("From: {}\r\n", request.from);
  if (!token.empty()) text += fmt::format("Authorization: {}\r\n", token);
  return fmt::format("{}\r\n{}", text, request.body);
}

Result<std::optional<HttpResponse>> parse_http_response(std::string_view bytes, bool ended) {
  HttpResponseParser parser(kHttpResponseMax);
  std::string body;
  if (auto parsed = parser.put(bytes, ended, body); !parsed) return tl::unexpected(parsed.error());
  if (!parser.is_complete()) return std::nullopt;
  return HttpResponse{parser.head()->status, std::move(body), parser.stays_open()};
}

tl::expected<HttpRequestHead, BadRequestHead> split_request_head(std::string_view text) {
  using Cause = BadRequestHead::Cause;
  // Beast would join a field that is folded over several lines, in a buffer that the views outlive.
  // RFC 9112, section 5.2, allows us to refuse such a field.
  const auto has = [text](std::string_view part) { return text.find(part) != text.npos; };
  if (!has(kHeadEnd) || has("\r\n ") || has("\r\n\t") || !is_http_text(text))
    return tl::unexpected(BadRequestHead());
  RequestHeadParser parser;
  parser.header_limit(kUnparsedMax);
  parser.skip(true);  // The caller reads the body.
  BeastError error;
  parser.put(boost::asio::const_buffer(text.data(), text.size()), error);
  if (!error) return parser.head;
  if (error != http::error::bad_content_length && error != http::error::bad_transfer_encoding)
    return tl::unexpected(BadRequestHead());
  const bool is_encoded = parser.has_encoding || error == http::error::bad_transfer_encoding;
  return tl::unexpected(
      BadRequestHead{is_encoded ? Cause::encoding : Cause::length, parser.head.target});
}

std::string http_response_head(int status, const HttpFields& fields) {
  http::fields all;
  for (const auto& [name, value] : fields)
    all.insert(to_beast(name), to_beast(value.substr(0, value.find_first_of(kLineEnd))));
  const http::fields::writer writer(all, kHttp11, static_cast<unsigned>(status));
  return boost::beast::buffers_to_string(writer.get());
}

std::string http_chunk(std::string_view bytes) {
  if (bytes.empty()) return boost::beast::buffers_to_string(http::make_chunk_last());
  return boost::beast::buffers_to_string(
      http::make_chunk(boost::asio::const_buffer(bytes.data(), bytes.size())));
}

std::optional<HttpResponseHead> split_response_head(std::string_view text) {
  HttpResponseParser parser;
  std::string body;
  if (!parser.put(text, false, body) || parser.head() == nullptr) return std::nullopt;
  return *parser.head();
}

bool is_http_text(std::string_view bytes) {
  return std::all_of(bytes.begin(), bytes.end(), [](unsigned char c) {
    return (c >= ' ' && c != 0x7F) || c == '\r' || c == '\n' || c == '\t';
  });
}

}  // namespace tandemq
