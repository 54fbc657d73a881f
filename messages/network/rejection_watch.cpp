#include "covey/messages/network/rejection_watch.hpp"

#include "covey/core/base/name.hpp"
#include "covey/messages/network/certificate_facts.hpp"
#include "covey/messages/network/tls_session.hpp"

#include <caf/io/network/native_socket.hpp>

#include <openssl/err.h>

namespace covey::network {

namespace {

struct session_watch {
  rejection_handler on_rejection;
  revocation_check is_revoked;
};

/// The session's slot for its own `session_watch`.
int watch_slot() {
  static const int slot = SSL_get_ex_new_index(
    0, nullptr, nullptr, nullptr,
    [](void*, void* watch, CRYPTO_EX_DATA*, int, long, void*) {
      delete static_cast<session_watch*>(watch);
    });
  return slot;
}

const session_watch& watch_of(const SSL* session) {
  return *static_cast<session_watch*>(SSL_get_ex_data(session, watch_slot()));
}

void report_rejection(const SSL* session, const std::string& reason) {
  auto address = caf::io::network::remote_addr_of_fd(SSL_get_fd(session));
  watch_of(session).on_rejection(address ? *address : std::string{}, reason);
}

int on_verified(int is_valid, X509_STORE_CTX* verifier) {
  constexpr size_t max_serial_digits = 40;
  const auto* session = static_cast<SSL*>(
    X509_STORE_CTX_get_ex_data(verifier, SSL_get_ex_data_X509_STORE_CTX_idx()));
  auto& certificate = *X509_STORE_CTX_get0_cert(verifier);
  if (is_valid == 1) {
    // The client's own certificate is the last one to be verified.
    if (X509_STORE_CTX_get_error_depth(verifier) != 0
        || !watch_of(session).is_revoked(identity_of(certificate)))
      return 1;
    X509_STORE_CTX_set_error(verifier, X509_V_ERR_CERT_REVOKED);
  }
  auto facts = facts_of(certificate);
  report_rejection(
    session,
    std::string{"certificate rejected: "}
      + X509_verify_cert_error_string(X509_STORE_CTX_get_error(verifier))
      + "; serial " + facts.serial.substr(0, max_serial_digits) + ", name "
      + facts.name.substr(0, core::max_name_size));
  return 0;
}

void on_handshake_event(const SSL* session, int event, int) {
  if (event == SSL_CB_WRITE_ALERT
      && ERR_GET_REASON(ERR_peek_last_error())
           == SSL_R_PEER_DID_NOT_RETURN_A_CERTIFICATE)
    report_rejection(session, "certificate missing: the port requires one");
}

} // namespace

bool watch_rejections(SSL& session, const rejection_handler& handler,
                      const revocation_check& is_revoked) {
  auto* watch = new session_watch{handler, is_revoked};
  if (SSL_set_ex_data(&session, watch_slot(), watch) != 1) {
    delete watch;
    return false;
  }
  SSL_set_verify(&session, SSL_get_verify_mode(&session), on_verified);
  SSL_set_info_callback(&session, on_handshake_event);
  return true;
}

} // namespace covey::network
