#include "covey/messages/network/tls_session.hpp"

#include "covey/core/cluster/access/retired_secrets.hpp"
#include "covey/messages/network/certificate_facts.hpp"

#include <cerrno>
#include <cstring>
#include <openssl/err.h>
#include <openssl/x509_vfy.h>
#include <openssl/x509v3.h>

namespace covey::network {

namespace {

/// Errors that another connection left behind would be taken for ours.
void prepare() {
  // Clearing costs far more than looking, even if there is nothing to clear.
  if (ERR_peek_error() != 0)
    ERR_clear_error();
  errno = 0;
}

} // namespace

std::string common_name(X509& certificate) {
  auto* subject = X509_get_subject_name(&certificate);
  auto at = X509_NAME_get_index_by_NID(subject, NID_commonName, -1);
  if (at < 0 || X509_NAME_get_index_by_NID(subject, NID_commonName, at) >= 0)
    return {};
  unsigned char* text = nullptr;
  auto size = ASN1_STRING_to_UTF8(
    &text, X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, at)));
  if (size < 0)
    return {};
  std::string result{reinterpret_cast<char*>(text), static_cast<size_t>(size)};
  OPENSSL_free(text);
  return result;
}

core::transport_identity identity_of(X509& certificate) {
  using kind = core::transport_identity::kind;
  auto serves
    = X509_check_purpose(&certificate, X509_PURPOSE_SSL_SERVER, 0) == 1;
  return {serves ? kind::node_certificate : kind::client_certificate,
          common_name(certificate),
          core::canonical_serial(serial_text_of(certificate)).value_or("")};
}

core::transport_identity tls_session::peer() const {
  if (auto* certificate = SSL_get0_peer_certificate(ssl_.get()))
    return identity_of(*certificate);
  return {core::transport_identity::kind::anonymous, {}};
}

tls_session::tls_session(ssl_ptr ssl, int socket)
  : socket_{socket}, ssl_(std::move(ssl)) {
  // Without it, the handshake fails.
  auto* bio = socket_.open();
  SSL_set_bio(ssl_.get(), bio, bio);
}

io_step tls_session::shake_hands() {
  prepare();
  return result_of(SSL_do_handshake(ssl_.get()));
}

io_step tls_session::read(void* buffer, size_t size, size_t& moved) {
  prepare();
  return result_of(SSL_read_ex(ssl_.get(), buffer, size, &moved));
}

io_step tls_session::write(const void* bytes, size_t size, size_t& moved) {
  prepare();
  return result_of(SSL_write_ex(ssl_.get(), bytes, size, &moved));
}

void tls_session::read_ahead() {
  SSL_set_read_ahead(ssl_.get(), 1);
  socket_.pauses = true;
}

bool tls_session::has_buffered_input() const {
  return SSL_has_pending(ssl_.get()) == 1;
}

void tls_session::allow_unannounced_end() {
  SSL_set_options(ssl_.get(), SSL_OP_IGNORE_UNEXPECTED_EOF);
}

bool tls_session::has_input_ended() const {
  return reason_.empty()
         && (SSL_get_shutdown(ssl_.get()) & SSL_RECEIVED_SHUTDOWN) != 0;
}

void tls_session::close() {
  prepare();
  if (SSL_is_init_finished(ssl_.get()) && reason_.empty())
    SSL_shutdown(ssl_.get());
  ERR_clear_error();
}

io_step tls_session::result_of(int code) {
  if (code == 1)
    return io_step::done;
  auto socket_error = errno;
  switch (SSL_get_error(ssl_.get(), code)) {
    case SSL_ERROR_WANT_READ:
      return io_step::wants_read;
    case SSL_ERROR_WANT_WRITE:
      return io_step::wants_write;
    case SSL_ERROR_ZERO_RETURN:
      return io_step::failed;
    case SSL_ERROR_SYSCALL:
      reason_ = socket_error != 0 ? std::strerror(socket_error)
                                  : "the connection was closed";
      return io_step::failed;
    default:
      break;
  }
  auto queued = ERR_peek_error();
  const auto* text = ERR_reason_error_string(queued);
  reason_ = text != nullptr ? text : "failed";
  auto verified = SSL_get_verify_result(ssl_.get());
  if (ERR_GET_REASON(queued) == SSL_R_CERTIFICATE_VERIFY_FAILED)
    reason_ += std::string{": "} + X509_verify_cert_error_string(verified);
  ERR_clear_error();
  return io_step::failed;
}

} // namespace covey::network
