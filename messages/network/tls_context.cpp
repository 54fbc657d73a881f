#include "covey/messages/network/tls_context.hpp"

#include "covey/core/base/utc_text.hpp"
#include "covey/messages/network/certificate_facts.hpp"
#include "covey/messages/network/openssl_ptr.hpp"

#include <array>
#include <ctime>
#include <mutex>
#include <openssl/err.h>
#include <sys/stat.h>
#include <tuple>

namespace covey::network {

namespace {

/// Changes whenever a file is written or replaced, or gets other rights.
using stamp = std::tuple<ino_t, off_t, time_t, long>;

stamp stamp_of(const std::string& path) {
  struct stat x {};
  if (::stat(path.c_str(), &x) != 0)
    return {};
  return {x.st_ino, x.st_size, x.st_ctim.tv_sec, x.st_ctim.tv_nsec};
}

bool load_identity(SSL_CTX* x, const tls_files& files) {
  return SSL_CTX_use_certificate_chain_file(x, files.certificate.c_str()) == 1
         && SSL_CTX_use_PrivateKey_file(x, files.key.c_str(), SSL_FILETYPE_PEM)
              == 1;
}

/// TLS 1.3 alone: both ends are ours, it has no renegotiation, and without
/// tickets nothing but data follows the handshake.
ssl_ctx_ptr load(const tls_files& files) {
  ssl_ctx_ptr result{SSL_CTX_new(TLS_method())};
  auto* x = result.get();
  auto good = x != nullptr
              && SSL_CTX_set_min_proto_version(x, TLS1_3_VERSION) == 1
              && SSL_CTX_set_num_tickets(x, 0) == 1
              && (files.certificate.empty() || load_identity(x, files))
              && SSL_CTX_load_verify_file(x, files.ca_file.c_str()) == 1;
  ERR_clear_error();
  if (!good)
    return nullptr;
  SSL_CTX_set_verify(x, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT,
                     nullptr);
  X509_VERIFY_PARAM_set_flags(SSL_CTX_get0_param(x), verification_flags());
  SSL_CTX_set_session_cache_mode(x, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_mode(x, SSL_MODE_ENABLE_PARTIAL_WRITE
                        | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER
                        | SSL_MODE_RELEASE_BUFFERS);
  return result;
}

/// Only what TLS 1.3 has too: forward secrecy, authenticated encryption, and
/// neither renegotiation nor tickets.
bool allow_tls12(SSL* x) {
  SSL_set_options(x, SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_TICKET);
  return SSL_set_cipher_list(x, "ECDHE+AESGCM:ECDHE+CHACHA20") == 1
         && SSL_set_min_proto_version(x, TLS1_2_VERSION) == 1;
}

std::string describe_loaded(SSL_CTX* x) {
  auto* own = SSL_CTX_get0_certificate(x);
  if (own == nullptr)
    return "there is no certificate";
  auto facts = facts_of(*own);
  auto authorities
    = sk_X509_OBJECT_num(X509_STORE_get0_objects(SSL_CTX_get_cert_store(x)));
  return "the certificate has serial " + facts.serial + " and expires on "
         + core::utc_text(facts.expiry_s, "%F")
         + "; trusted CAs: " + std::to_string(authorities);
}

} // namespace

struct tls_context::impl {
  tls_files files;
  tls_role role;
  warning warn;
  std::mutex mutex;
  std::array<stamp, 3> stamps;
  ssl_ctx_ptr loaded;
  /// Of the last attempt to load.
  std::string problem;
  tls_options options;
  /// Of `loaded`.
  uint64_t expiry_s = 0;
  warning tell_reload{};

  std::array<stamp, 3> stamps_now() const {
    return {stamp_of(files.certificate), stamp_of(files.key),
            stamp_of(files.ca_file)};
  }

  void refresh() {
    auto now = stamps_now();
    // What was wrong may have been the time.
    if (loaded && now == stamps && problem.empty())
      return;
    auto told = std::move(problem);
    if (now != stamps)
      told.clear();
    stamps = now;
    problem = check(files, role);
    if (problem.empty()) {
      if (auto fresh = load(files)) {
        if (loaded && tell_reload)
          tell_reload(describe_loaded(fresh.get()));
        loaded = std::move(fresh);
        expiry_s = first_expiry_s(files);
      } else {
        problem = files.certificate + ": OpenSSL cannot use this certificate";
      }
    }
    if (!problem.empty() && problem != told && loaded && warn)
      warn(problem);
  }

  ssl_ptr session(std::string& error) {
    std::lock_guard<std::mutex> guard{mutex};
    refresh();
    if (!loaded) {
      error = problem;
      return nullptr;
    }
    return ssl_ptr{SSL_new(loaded.get())};
  }
};

tls_context::tls_context(tls_files files, tls_role role, warning warn,
                         tls_options options)
  : impl_(new impl{
    std::move(files), role, std::move(warn), {}, {}, nullptr, {}, options}) {
  // nop
}

tls_context::tls_context(std::shared_ptr<impl> shared, tls_port port)
  : impl_(std::move(shared)), port_(std::move(port)) {}

tls_context::~tls_context() = default;

tls_context_ptr tls_context::for_port(tls_port port) const {
  return tls_context_ptr{new tls_context{impl_, std::move(port)}};
}

void tls_context::on_reload(warning tell) {
  std::lock_guard<std::mutex> guard{impl_->mutex};
  impl_->tell_reload = std::move(tell);
}

bool tls_context::is_valid_for(const std::string& host) {
  std::lock_guard<std::mutex> guard{impl_->mutex};
  impl_->refresh();
  auto* own
    = impl_->loaded ? SSL_CTX_get0_certificate(impl_->loaded.get()) : nullptr;
  return own != nullptr && network::is_valid_for(*own, host);
}

const tls_options& tls_context::options() const {
  return impl_->options;
}

uint64_t tls_context::expiry_s() {
  std::lock_guard<std::mutex> guard{impl_->mutex};
  impl_->refresh();
  // The certificate that has expired may be an unused CA.
  if (impl_->problem.empty()
      && impl_->expiry_s < static_cast<uint64_t>(std::time(nullptr)))
    impl_->expiry_s = first_expiry_s(impl_->files);
  return impl_->expiry_s;
}

std::unique_ptr<tls_session> tls_context::accept(int socket,
                                                 std::string& error) {
  auto ssl = impl_->session(error);
  if (!ssl)
    return nullptr;
  SSL_set_accept_state(ssl.get());
  // A certificate that is presented is still verified.
  if (impl_->options.certificates == client_certificates::optional)
    SSL_set_verify(ssl.get(), SSL_VERIFY_PEER, nullptr);
  if (port_.allows_tls12 && !allow_tls12(ssl.get())) {
    error = "OpenSSL does not support TLS 1.2";
    return nullptr;
  }
  if (port_.on_rejection
      && !watch_rejections(*ssl, port_.on_rejection, port_.is_revoked)) {
    error = "OpenSSL is out of memory";
    return nullptr;
  }
  auto result = std::make_unique<tls_session>(std::move(ssl), socket);
  result->allows_plaintext = impl_->options.mode != tls_mode::required;
  return result;
}

std::unique_ptr<tls_session> tls_context::connect(int socket,
                                                  std::string& error) {
  auto ssl = impl_->session(error);
  if (!ssl)
    return nullptr;
  SSL_set_connect_state(ssl.get());
  return std::make_unique<tls_session>(std::move(ssl), socket);
}

tls_context_ptr make_tls_context(const tls_files& files, tls_role role,
                                 tls_context::warning warn,
                                 tls_options options) {
  if (!files.any())
    return nullptr;
  return std::make_shared<tls_context>(files, role, std::move(warn), options);
}

} // namespace covey::network
