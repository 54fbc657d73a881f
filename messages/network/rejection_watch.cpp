#include "covey/messages/network/rejection_watch.hpp"

#include "covey/core/base/name.hpp"
#include "covey/messages/network/certificate_facts.hpp"

#include <caf/io/network/native_socket.hpp>

#include <openssl/err.h>

namespace covey::network {

namespace {

/// The session's slot for its own copy of the handler.
int handler_slot() {
  static const int slot = SSL_get_ex_new_index(
    0, nullptr, nullptr, nullptr,
    [](void*, void* handler, CRYPTO_EX_DATA*, int, long, void*) {
      delete static_cast<rejection_handler*>(handler);
    });
  return slot;
}

void report_rejection(const SSL* session, const std::string& reason) {
  const auto* handler
    = static_cast<rejection_handler*>(SSL_get_ex_data(session, handler_slot()));
  auto address = caf::io::network::remote_addr_of_fd(SSL_get_fd(session));
  (*handler)(address ? *address : std::string{}, reason);
}

int on_verified(int is_valid, X509_STORE_CTX* verifier) {
  constexpr size_t max_serial_digits = 40;
  if (is_valid == 1)
    return 1;
  auto facts = facts_of(*X509_STORE_CTX_get0_cert(verifier));
  report_rejection(
    static_cast<SSL*>(X509_STORE_CTX_get_ex_data(
      verifier, SSL_get_ex_data_X509_STORE_CTX_idx())),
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

void watch_rejections(SSL& session, const rejection_handler& handler) {
  auto* copy = new rejection_handler{handler};
  if (SSL_set_ex_data(&session, handler_slot(), copy) != 1) {
    delete copy;
    return;
  }
  SSL_set_verify(&session, SSL_get_verify_mode(&session), on_verified);
  SSL_set_info_callback(&session, on_handshake_event);
}

} // namespace covey::network
