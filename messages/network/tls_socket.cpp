#include "covey/messages/network/tls_socket.hpp"

#include <sys/socket.h>

namespace covey::network {

namespace {

tls_socket& socket_of_bio(BIO* x) {
  return *static_cast<tls_socket*>(BIO_get_data(x));
}

int read_for_tls(BIO* x, char* to, int size) {
  auto& socket = socket_of_bio(x);
  BIO_clear_retry_flags(x);
  if (socket.is_paused) {
    BIO_set_retry_read(x);
    return -1;
  }
  auto count = static_cast<int>(
    ::recv(socket.descriptor, to, static_cast<size_t>(size), 0));
  socket.is_paused = socket.pauses && count > 0 && count < size;
  socket.has_input_ended = count == 0;
  if (count < 0 && BIO_sock_should_retry(count) != 0)
    BIO_set_retry_read(x);
  return count;
}

int write_for_tls(BIO* x, const char* from, int size) {
  BIO_clear_retry_flags(x);
  auto count
    = static_cast<int>(::send(socket_of_bio(x).descriptor, from,
                              static_cast<size_t>(size), MSG_NOSIGNAL));
  if (count < 0 && BIO_sock_should_retry(count) != 0)
    BIO_set_retry_write(x);
  return count;
}

long control_for_tls(BIO* x, int what, long /*number*/, void* out) {
  if (what == BIO_C_GET_FD && out != nullptr)
    return *static_cast<int*>(out) = socket_of_bio(x).descriptor;
  if (what == BIO_CTRL_EOF)
    return socket_of_bio(x).has_input_ended ? 1 : 0;
  return what == BIO_CTRL_FLUSH ? 1 : 0;
}

} // namespace

BIO* tls_socket::open() {
  static const auto* const method = [] {
    auto* x = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK
                             | BIO_TYPE_DESCRIPTOR,
                           "socket");
    if (x != nullptr) {
      BIO_meth_set_read(x, read_for_tls);
      BIO_meth_set_write(x, write_for_tls);
      BIO_meth_set_ctrl(x, control_for_tls);
    }
    return x;
  }();
  auto* result = method != nullptr ? BIO_new(method) : nullptr;
  if (result != nullptr) {
    BIO_set_data(result, this);
    BIO_set_init(result, 1);
  }
  return result;
}

} // namespace covey::network
