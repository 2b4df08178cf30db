#include "server/net/tls/tls_stream.hpp"

#include "base/ensure.hpp"
#include "base/fmt.hpp"
#include "config/tls/bio.hpp"
#include "config/tls/tls_files.hpp"
#include "server/net/websocket/websocket_output.hpp"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <utility>

#include <openssl/bio.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509.h>
#include <sys/socket.h>

namespace tandemq {
namespace {

constexpr std::size_t kRecordBytes = 16'384;  // The largest payload of a record.
constexpr int kOfferedCiphersMax = 256;       // Limits the work of explaining a failed handshake.

bool should_retry(int error) {
  return error == EAGAIN || error == EWOULDBLOCK || error == EINTR;
}

// Returns the next bytes to encrypt. After an incomplete write these are at least as many as
// before, because OpenSSL has already made a record of them.
std::span<const char> next_payload(Outbox& outbox, WebSocketOutput* frames, PendingPool& pool,
                                   std::span<char> buffer, bool separates) {
  std::array<iovec, 64> views;
  const std::size_t count = frames != nullptr ? frames->gather(outbox, pool, views)
                            : separates       ? outbox.gather_packet(views)
                                              : outbox.gather(views);
  const auto* const first = static_cast<const char*>(views[0].iov_base);
  if (views[0].iov_len >= buffer.size()) return {first, buffer.size()};
  std::size_t size = 0;
  for (std::size_t i = 0; i < count && size < buffer.size(); ++i) {
    const std::size_t part = std::min(views[i].iov_len, buffer.size() - size);
    std::memcpy(buffer.data() + size, views[i].iov_base, part);
    size += part;
  }
  return {buffer.data(), size};
}

// Returns whether a client's certificate was refused because of the listener's own files.
bool is_fault_of_listener(const X509_STORE_CTX* check) {
  switch (X509_STORE_CTX_get_error(check)) {
    case X509_V_ERR_UNABLE_TO_GET_CRL:
    case X509_V_ERR_CRL_HAS_EXPIRED:
    case X509_V_ERR_CRL_NOT_YET_VALID:
    case X509_V_ERR_CRL_SIGNATURE_FAILURE:
      return true;
    case X509_V_ERR_CERT_HAS_EXPIRED:
    case X509_V_ERR_CERT_NOT_YET_VALID:
      return X509_STORE_CTX_get_error_depth(check) >=
             std::max(1, X509_STORE_CTX_get_num_untrusted(check));
    default:
      return false;
  }
}

HandshakeFailed::Kind reason_of_error() {
  using Reason = HandshakeFailed::Kind;
  switch (ERR_GET_REASON(ERR_peek_error())) {
    case SSL_R_WRONG_VERSION_NUMBER:  // The record header is invalid: this is not TLS.
    case SSL_R_HTTP_REQUEST:
    case SSL_R_BAD_RECORD_TYPE:
      return Reason::no_tls;
    case SSL_R_TLSV1_ALERT_UNKNOWN_CA:
    case SSL_R_SSLV3_ALERT_BAD_CERTIFICATE:
    case SSL_R_SSLV3_ALERT_CERTIFICATE_UNKNOWN:
    case SSL_R_SSLV3_ALERT_CERTIFICATE_EXPIRED:
    case SSL_R_SSLV3_ALERT_UNSUPPORTED_CERTIFICATE:
    // Mosquitto's clients send this if the name does not match.
    case SSL_R_TLSV1_ALERT_INTERNAL_ERROR:
      return Reason::server_certificate;
    case SSL_R_CERTIFICATE_VERIFY_FAILED:
    case SSL_R_PEER_DID_NOT_RETURN_A_CERTIFICATE:
      return Reason::client_certificate;
    case SSL_R_UNSUPPORTED_PROTOCOL:
    case SSL_R_VERSION_TOO_LOW:
    case SSL_R_NO_SHARED_CIPHER:
    case SSL_R_NO_SHARED_SIGNATURE_ALGORITHMS:
    case SSL_R_NO_SUITABLE_KEY_SHARE:
    case SSL_R_TLSV1_ALERT_PROTOCOL_VERSION:
    case SSL_R_NO_SUITABLE_SIGNATURE_ALGORITHM:
      return Reason::tls_mismatch;
    default:
      return Reason::other;
  }
}

// Returns why the listener, which must have a certificate, can use none of the client's ciphers.
std::string cipher_mismatch(const SSL* connection, const TlsContext& context) {
  const STACK_OF(SSL_CIPHER)* const offered = SSL_get_client_ciphers(connection);
  const STACK_OF(SSL_CIPHER)* const allowed = SSL_get_ciphers(connection);
  bool has_rsa = false;
  bool has_ecdsa = false;
  const auto is_offered = [&](const SSL_CIPHER* cipher) {
    for (int i = 0; i < std::min(sk_SSL_CIPHER_num(offered), kOfferedCiphersMax); ++i)
      if (sk_SSL_CIPHER_value(offered, i) == cipher) return true;
    return false;
  };
  for (int i = 0; i < sk_SSL_CIPHER_num(allowed); ++i) {
    const SSL_CIPHER* const cipher = sk_SSL_CIPHER_value(allowed, i);
    if (SSL_version(connection) >= TLS1_3_VERSION || !is_offered(cipher)) continue;
    has_rsa = has_rsa || SSL_CIPHER_get_auth_nid(cipher) == NID_auth_rsa;
    has_ecdsa = has_ecdsa || SSL_CIPHER_get_auth_nid(cipher) == NID_auth_ecdsa;
  }
  if (!has_rsa && !has_ecdsa) return "the listener allows none of the client's ciphers";
  const std::vector<int>& key_types = context.files().key_types;
  if ((has_rsa && std::ranges::count(key_types, EVP_PKEY_RSA) > 0) ||
      (has_ecdsa && std::ranges::count(key_types, EVP_PKEY_EC) > 0))
    return "there is no common curve, key exchange or signature algorithm";
  return has_rsa ? "the client needs an RSA certificate" : "the client needs an ECDSA certificate";
}

std::string text_of_error(const SSL* connection, const TlsContext& context) {
  const unsigned long error = ERR_peek_error();
  const char* reason = ERR_reason_error_string(error);
  std::string text = reason == nullptr ? "the connection broke" : reason;
  const long verified = SSL_get_verify_result(connection);
  if (ERR_GET_REASON(error) == SSL_R_CERTIFICATE_VERIFY_FAILED && verified != X509_V_OK)
    text = std::string("the client's certificate: ") + X509_verify_cert_error_string(verified);
  const int reason_code = ERR_GET_REASON(error);
  if (reason_code == SSL_R_TLSV1_ALERT_UNKNOWN_CA)
    text +=
        ": the client does not know the CA, or the certificate file lacks an intermediate "
        "certificate";
  if (reason_code == SSL_R_SSLV3_ALERT_BAD_CERTIFICATE ||
      reason_code == SSL_R_TLSV1_ALERT_INTERNAL_ERROR)
    text += ": the client may use a host name that the certificate does not have";
  if (reason_code == SSL_R_SSLV3_ALERT_CERTIFICATE_EXPIRED)
    text += ": our certificate has expired, or the clock of the client is wrong";
  if (SSL_get_certificate(connection) == nullptr &&
      (reason_code == SSL_R_NO_SUITABLE_SIGNATURE_ALGORITHM ||
       reason_code == SSL_R_NO_SHARED_CIPHER))
    text += "; the client offered no identity from the listener's psk file";
  else if (reason_code == SSL_R_NO_SHARED_CIPHER)
    text += ": " + cipher_mismatch(connection, context);
  return text;
}

}  // namespace

TlsStream::TlsStream(std::shared_ptr<const TlsContext> context, TlsBuffers& buffers, int socket)
    : context_(std::move(context)), buffers_(buffers), socket_(socket), ssl_(nullptr, SSL_free) {}

TlsStream::~TlsStream() = default;

// ---------------------------------------------------------------- OpenSSL's callbacks

struct TlsStream::Pipe {
  static int read(BIO* bio, char* to, int size) {
    return feed_bio(bio, static_cast<TlsStream*>(BIO_get_data(bio))->input_, to, size);
  }

  static int write(BIO* bio, const char* from, int size) {
    BIO_clear_retry_flags(bio);
    const auto& stream = *static_cast<TlsStream*>(BIO_get_data(bio));
    const ssize_t sent = send_bytes(stream.socket_, from, static_cast<std::size_t>(size),
                                    MSG_NOSIGNAL | (stream.separates_ ? MSG_EOR : 0));
    if (sent < 0 && should_retry(errno)) BIO_set_retry_write(bio);
    return static_cast<int>(sent);
  }

  // Saves the subject of a refused certificate. OpenSSL discards it, but the operator needs it to
  // find the device.
  static int verified(int ok, X509_STORE_CTX* store) {
    const auto* const ssl =
        static_cast<SSL*>(X509_STORE_CTX_get_ex_data(store, SSL_get_ex_data_X509_STORE_CTX_idx()));
    X509* const certificate = X509_STORE_CTX_get_current_cert(store);
    if (ok == 1 || certificate == nullptr) return ok;
    constexpr std::size_t kSubjectSizeMax = 127;  // A stranger has chosen the text.
    auto& stream = *static_cast<TlsStream*>(SSL_get_app_data(ssl));
    stream.refused_subject_ =
        one_line_name(X509_get_subject_name(certificate)).substr(0, kSubjectSizeMax);
    if (is_fault_of_listener(store)) stream.failed_because_ = HandshakeFailed::Kind::unverifiable;
    return ok;
  }
};

void TlsStream::begin() {
  ssl_.reset(SSL_new(context_->native()));
  static const BioMethod kMethod(Pipe::read, Pipe::write);
  kMethod.attach(ssl_.get(), this);
  SSL_set_accept_state(ssl_.get());
  SSL_set_app_data(ssl_.get(), this);
  SSL_set_verify(ssl_.get(), SSL_get_verify_mode(ssl_.get()), Pipe::verified);
}

bool TlsStream::fill_input(ClientSocket::ReadResult& result) {
  if (!held_.empty()) {
    // The held bytes came from this buffer, so they fit.
    input_ = {buffers_.input.data(), held_.copy(buffers_.input.data(), buffers_.input.size())};
    std::string().swap(held_);  // Frees the memory.
    return true;
  }
  const ssize_t size = receive_bytes(socket_, buffers_.input);
  const int error = size < 0 ? errno : 0;
  if (size > 0) input_ = {buffers_.input.data(), static_cast<std::size_t>(size)};
  if (size == 0) result = {0, true, 0};
  if (size < 0 && !should_retry(error)) result = {0, true, error};
  return size > 0;
}

void TlsStream::keep_unread_input() {
  held_ = input_;
  input_ = {};
}

void TlsStream::fail(std::string reason) {
  stage_ = Stage::failed;
  failure_ = std::move(reason);
  if (!refused_subject_.empty()) failure_ += fmt::format(" ({})", refused_subject_);
  ERR_clear_error();
}

// ---------------------------------------------------------------- handshake

TlsStream::Step TlsStream::handshake() {
  if (!ssl_) begin();
  ClientSocket::ReadResult result;
  fill_input(result);  // Without input, the handshake may be waiting to write.
  if (result.ended) {
    fail(result.error == 0 ? "the client closed the connection" : std::strerror(result.error));
    return Step::failed;
  }
  ERR_clear_error();
  const int done = SSL_do_handshake(ssl_.get());
  keep_unread_input();
  if (done == 1) {
    stage_ = Stage::open;
    return Step::done;
  }
  switch (SSL_get_error(ssl_.get(), done)) {
    case SSL_ERROR_WANT_READ:
      return Step::wants_input;
    case SSL_ERROR_WANT_WRITE:
      return Step::wants_output;
    default:
      if (failed_because_ == HandshakeFailed::Kind::other) failed_because_ = reason_of_error();
      fail(text_of_error(ssl_.get(), *context_));
      return Step::failed;
  }
}

boost::intrusive_ptr<TransportLogin> TlsStream::login() const {
  auto login = context_->trust().login_of(ssl_.get(), TlsContext::identity_of(ssl_.get()));
  if (login) login->user = context_->user_of(ssl_.get());
  return login;
}

bool TlsStream::was_silent() const {
  return !ssl_ || SSL_in_before(ssl_.get()) == 1;
}

void TlsStream::give_up() {
  stage_ = Stage::failed;
}

bool TlsStream::resumed() const {
  // OpenSSL reports a TLS 1.3 pre-shared key as a resumed session.
  return SSL_session_reused(ssl_.get()) == 1 && !TlsContext::identity_of(ssl_.get());
}

// ---------------------------------------------------------------- data

ClientSocket::ReadResult TlsStream::read(std::span<char> buffer) {
  ClientSocket::ReadResult result;
  // One read and the partial record that OpenSSL has kept must fit, so that nothing stays behind.
  ENSURE(buffer.size() >= buffers_.input.size() + 2 * kRecordBytes, "a read has room");
  if (!fill_input(result)) return result;
  if (stage_ != Stage::open) {
    input_ = {};
    return result;
  }
  for (;;) {
    const std::span<char> room = buffer.subspan(result.size);
    const int size = SSL_read(ssl_.get(), room.data(), static_cast<int>(room.size()));
    if (size > 0) {
      result.size += static_cast<std::size_t>(size);
      if (input_.empty() && SSL_has_pending(ssl_.get()) == 0) return result;
      continue;
    }
    const bool has_error = take_tls_error() != 0;
    const int error = SSL_get_error(ssl_.get(), size);
    keep_unread_input();
    if (error == SSL_ERROR_WANT_READ) return result;
    // A response to a KeyUpdate must be sent. The alert after an error is not awaited.
    result.wants_output = error == SSL_ERROR_WANT_WRITE && !has_error;
    if (result.wants_output) return result;
    // The bytes read so far are still valid, and the hub receives them together with the end.
    result.ended = true;
    if (error != SSL_ERROR_ZERO_RETURN || has_error) {  // A fatal alert gives both.
      result.error = EPROTO;
      give_up();
    }
    return result;
  }
}

ClientSocket::SendResult TlsStream::send(Outbox& outbox, WebSocketOutput* frames, PendingPool& pool,
                                         std::uint64_t& bytes_sent) {
  if (stage_ != Stage::open) return ClientSocket::SendResult::failed;
  for (std::size_t writes = 0; !(frames == nullptr ? outbox.empty() : frames->empty(outbox));
       ++writes) {
    if (separates_ && writes == kSeparateWritesMax) return ClientSocket::SendResult::blocked;
    const std::span<const char> payload =
        next_payload(outbox, frames, pool, buffers_.output, separates_);
    const int size = SSL_write(ssl_.get(), payload.data(), static_cast<int>(payload.size()));
    if (size <= 0) {
      take_tls_error();
      if (SSL_get_error(ssl_.get(), size) == SSL_ERROR_WANT_WRITE)
        return ClientSocket::SendResult::blocked;
      give_up();
      return ClientSocket::SendResult::failed;
    }
    if (frames == nullptr) {
      outbox.sent(static_cast<std::size_t>(size), pool);
    } else {
      frames->sent(static_cast<std::size_t>(size), outbox, pool);
    }
    bytes_sent += static_cast<std::uint64_t>(size);
  }
  return ClientSocket::SendResult::all_sent;
}

bool TlsStream::shut_output() {
  if (stage_ != Stage::open || (SSL_get_shutdown(ssl_.get()) & SSL_SENT_SHUTDOWN) != 0) return true;
  ERR_clear_error();
  const int done = SSL_shutdown(ssl_.get());
  return done >= 0 || SSL_get_error(ssl_.get(), done) != SSL_ERROR_WANT_WRITE;
}

}  // namespace tandemq
