#include "covey/bench/peer_load/channel.hpp"

#include <arpa/inet.h>
#include <cerrno>
#include <netinet/tcp.h>
#include <openssl/err.h>
#include <stdexcept>
#include <sys/socket.h>
#include <system_error>
#include <unistd.h>

namespace covey::bench {

namespace {

[[noreturn]] void fail_with_errno(const char* what) {
  throw std::system_error{errno, std::generic_category(), what};
}

[[noreturn]] void fail_with_tls_error(const std::string& what) {
  const char* reason = ERR_reason_error_string(ERR_get_error());
  throw std::runtime_error{what + ": " + (reason ? reason : "system error")};
}

} // namespace

tls_context make_tls_context(const std::string& folder,
                             const std::string& client) {
  tls_context result{SSL_CTX_new(TLS_client_method()), &SSL_CTX_free};
  auto* context = result.get();
  auto authority = folder + "/ca.crt";
  auto certificate = folder + '/' + client + ".crt";
  auto key = folder + '/' + client + ".key";
  if (context == nullptr
      || !SSL_CTX_load_verify_file(context, authority.c_str())
      || !SSL_CTX_use_certificate_chain_file(context, certificate.c_str())
      || !SSL_CTX_use_PrivateKey_file(context, key.c_str(), SSL_FILETYPE_PEM))
    fail_with_tls_error("cannot load the certificates in " + folder);
  SSL_CTX_set_verify(context, SSL_VERIFY_PEER, nullptr);
  SSL_CTX_set_read_ahead(context, 1);
  // After a session ticket, a read would otherwise block all connections.
  SSL_CTX_clear_mode(context, SSL_MODE_AUTO_RETRY);
  return result;
}

channel::channel(uint16_t port, SSL_CTX* tls)
  : socket_(::socket(AF_INET, SOCK_STREAM, 0)) {
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(port);
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  if (::connect(socket_, reinterpret_cast<sockaddr*>(&address), sizeof(address))
      != 0)
    fail_with_errno("connect");
  int on = 1;
  ::setsockopt(socket_, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
  if (tls == nullptr)
    return;
  tls_.reset(SSL_new(tls));
  if (!tls_ || SSL_set_fd(tls_.get(), socket_) != 1
      || SSL_connect(tls_.get()) != 1)
    fail_with_tls_error("the TLS handshake has failed");
}

channel::~channel() {
  ::close(socket_);
}

void channel::send(std::string_view bytes) {
  while (!bytes.empty()) {
    size_t sent = 0;
    if (tls_) {
      if (SSL_write_ex(tls_.get(), bytes.data(), bytes.size(), &sent) != 1)
        fail_with_tls_error("send");
    } else {
      auto count = ::send(socket_, bytes.data(), bytes.size(), MSG_NOSIGNAL);
      if (count < 0)
        fail_with_errno("send");
      sent = static_cast<size_t>(count);
    }
    bytes.remove_prefix(sent);
  }
}

bool channel::receive(std::string& in) {
  char buffer[65536];
  if (!tls_) {
    auto count = ::recv(socket_, buffer, sizeof(buffer), 0);
    if (count < 0)
      fail_with_errno("recv");
    in.append(buffer, static_cast<size_t>(count));
    return count > 0;
  }
  // epoll does not report the records that OpenSSL has read ahead.
  do {
    size_t count = 0;
    if (SSL_read_ex(tls_.get(), buffer, sizeof(buffer), &count) == 1)
      in.append(buffer, count);
    else if (SSL_get_error(tls_.get(), 0) != SSL_ERROR_WANT_READ)
      return false;
  } while (SSL_has_pending(tls_.get()) == 1);
  return true;
}

} // namespace covey::bench
