#include "outbound/http_message.hpp"

#include "base/fmt.hpp"
#include "base/text.hpp"

#include <algorithm>
#include <utility>

#include <boost/beast/http/basic_parser.hpp>
#include <boost/version.hpp>

namespace tandemq {
namespace {

constexpr std::string_view kLineEnd = "\r\n";
constexpr std::string_view kHeadEnd = "\r\n\r\n";
// The most bytes of a head, of the line before a chunk, or of a trailer.
constexpr std::uint32_t kUnparsedMax = 128U << 10U;

namespace http = boost::beast::http;
using BeastError = boost::beast::error_code;
using BeastText = boost::beast::string_view;

std::string_view from_beast(BeastText text) {
  return {text.data(), text.size()};
}

bool is_http_token(std::string_view text) {
  return !text.empty() && is_alphanumeric_or("!#$%&'*+-.^_`|~", text);
}

// Returns the first line of a head and adds its fields, or returns "" if the head is malformed.
std::string_view split_head(std::string_view text, HttpFields& fields) {
  constexpr std::size_t kNone = std::string_view::npos;
  const std::size_t head_end = text.find(kHeadEnd);
  if (head_end == kNone || !is_http_text(text)) return {};
  text = text.substr(0, head_end + kLineEnd.size());
  const auto take_line = [&text] {
    const std::string_view line = text.substr(0, text.find(kLineEnd));
    text.remove_prefix(line.size() + kLineEnd.size());
    return line;
  };
  const std::string_view first = take_line();
  if (first.find_first_of(kLineEnd) != kNone) return {};
  while (!text.empty()) {
    const std::string_view line = take_line();
    const std::size_t colon = line.find(':');
    // This also refuses the obsolete folding of a field over several lines.
    if (colon == kNone || !is_http_token(line.substr(0, colon)) ||
        line.find_first_of(kLineEnd) != kNone)
      return {};
    fields.emplace_back(line.substr(0, colon), trim(line.substr(colon + 1), kBlanks));
  }
  return first;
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

struct HttpResponseParser::Impl : BeastParser<false> {
  // Passes `unparsed` to Beast until that needs more bytes, and returns the error otherwise.
  BeastError parse() {
    if (!is_header_done() && !prepare_head()) return {};
    // Beast 1.74 fails an assertion if it is given an incomplete last chunk of fewer bytes again.
    if (needs_more && unparsed.size() < std::string_view("0\r\n\r\n").size()) return {};
    BeastError error;
    boost::asio::const_buffer rest(unparsed.data(), unparsed.size());
    while (!error && !is_done() && rest.size() > 0) rest += put(rest, error);
    unparsed.erase(0, unparsed.size() - rest.size());
    needs_more = error == http::error::need_more;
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

std::optional<HttpRequestHead> split_request_head(std::string_view text) {
  HttpRequestHead head;
  const std::string_view first = split_head(text, head.fields);
  const std::size_t target = first.find(' ');
  const std::size_t version = first.rfind(' ');
  if (version == target) return std::nullopt;
  head.method = first.substr(0, target);
  head.target = first.substr(target + 1, version - target - 1);
  head.version = first.substr(version + 1);
  if (!is_http_token(head.method) || head.target.find(' ') != std::string_view::npos)
    return std::nullopt;
  return head;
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
