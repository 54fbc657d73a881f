#include "covey/client/migration/source_tls.hpp"

#include <arpa/inet.h>

namespace covey::client {

namespace {

bool is_ip_address(const std::string& host) {
  in6_addr ignored{};
  return ::inet_pton(AF_INET, host.c_str(), &ignored) == 1
         || ::inet_pton(AF_INET6, host.c_str(), &ignored) == 1;
}

} // namespace

source_tls::source_tls(const network::tls_files& files, std::string url_host)
  : context_(SSL_CTX_new(TLS_client_method())), url_host_(std::move(url_host)) {
  auto* x = context_.get();
  if (x == nullptr) {
    error_ = "OpenSSL cannot start; check its configuration";
    return;
  }
  SSL_CTX_set_min_proto_version(x, TLS1_2_VERSION);
  SSL_CTX_set_verify(x, SSL_VERIFY_PEER, nullptr);
  X509_VERIFY_PARAM_set_flags(SSL_CTX_get0_param(x),
                              network::verification_flags());
  if (files.ca_file.empty())
    SSL_CTX_set_default_verify_paths(x);
  else if (SSL_CTX_load_verify_file(x, files.ca_file.c_str()) != 1)
    error_ = "--source-tls-ca needs a readable PEM file with certificates";
  if (!files.certificate.empty()
      && (SSL_CTX_use_certificate_chain_file(x, files.certificate.c_str()) != 1
          || SSL_CTX_use_PrivateKey_file(x, files.key.c_str(), SSL_FILETYPE_PEM)
               != 1))
    error_ = "--source-tls-cert and --source-tls-key need readable PEM files "
             "with a certificate and its key";
}

std::unique_ptr<network::tls_session>
source_tls::connect(int socket, const std::string& host) const {
  auto name
    = is_ip_address(host) && !is_ip_address(url_host_) ? url_host_ : host;
  network::ssl_ptr ssl{SSL_new(context_.get())};
  if (!ssl || SSL_set1_host(ssl.get(), name.c_str()) != 1)
    return nullptr;
  if (!is_ip_address(name))
    SSL_ctrl(ssl.get(), SSL_CTRL_SET_TLSEXT_HOSTNAME, TLSEXT_NAMETYPE_host_name,
             name.data());
  SSL_set_connect_state(ssl.get());
  return std::make_unique<network::tls_session>(std::move(ssl), socket);
}

} // namespace covey::client
