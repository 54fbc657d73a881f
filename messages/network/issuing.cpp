#include "covey/messages/network/issuing.hpp"

#include "covey/messages/network/certificate_facts.hpp"

#include <algorithm>
#include <arpa/inet.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/rand.h>
#include <openssl/x509v3.h>
#include <utility>

namespace covey::network {

namespace {

struct certificate_plan {
  std::string name;
  int days = 0;
  std::vector<std::pair<int, std::string>> extensions;
};

bool add_extensions(X509& x, X509& issuer, certificate_plan plan) {
  X509V3_CTX context{};
  X509V3_set_ctx(&context, &issuer, &x, nullptr, nullptr, 0);
  // Python 3.13 requires both identifiers.
  plan.extensions.emplace_back(NID_subject_key_identifier, "hash");
  plan.extensions.emplace_back(NID_authority_key_identifier, "keyid:always");
  for (const auto& [id, value] : plan.extensions) {
    auto* extension = X509V3_EXT_conf_nid(nullptr, &context, id, value.c_str());
    auto is_added
      = extension != nullptr && X509_add_ext(&x, extension, -1) == 1;
    X509_EXTENSION_free(extension);
    if (!is_added)
      return false;
  }
  return true;
}

std::string text_of_bio(const bio_ptr& x) {
  std::string result(BIO_ctrl_pending(x.get()), '\0');
  BIO_read(x.get(), result.data(), static_cast<int>(result.size()));
  return result;
}

key_ptr parse_private_key(const std::string& pem) {
  bio_ptr text{BIO_new_mem_buf(pem.c_str(), -1)};
  return key_ptr{
    PEM_read_bio_PrivateKey(text.get(), nullptr, nullptr, nullptr)};
}

/// Without an issuer, the certificate signs itself.
std::optional<pem_pair> sign_certificate(const certificate_plan& plan,
                                         X509* issuer, EVP_PKEY* issuer_key) {
  // The clock of another machine may be behind.
  constexpr long backdating_s = 3600;
  key_ptr key{EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256")};
  x509_ptr owner{X509_new()};
  bio_ptr certificate_text{BIO_new(BIO_s_mem())};
  bio_ptr key_text{BIO_new(BIO_s_mem())};
  if (!key || !owner || !certificate_text || !key_text)
    return std::nullopt;
  auto* x = owner.get();
  if (issuer == nullptr) {
    issuer = x;
    issuer_key = key.get();
  }
  uint64_t serial = 0;
  const auto* name = reinterpret_cast<const unsigned char*>(plan.name.c_str());
  auto is_done
    = RAND_bytes(reinterpret_cast<unsigned char*>(&serial), sizeof(serial)) == 1
      && ASN1_INTEGER_set_uint64(X509_get_serialNumber(x), serial) == 1
      && X509_set_version(x, X509_VERSION_3) == 1
      && X509_gmtime_adj(X509_getm_notBefore(x), -backdating_s) != nullptr
      && X509_time_adj_ex(X509_getm_notAfter(x), plan.days, 0, nullptr)
           != nullptr
      && X509_NAME_add_entry_by_txt(X509_get_subject_name(x), "CN",
                                    MBSTRING_UTF8, name, -1, -1, 0)
           == 1
      && X509_set_issuer_name(x, X509_get_subject_name(issuer)) == 1
      && X509_set_pubkey(x, key.get()) == 1 && add_extensions(*x, *issuer, plan)
      && X509_sign(x, issuer_key, EVP_sha256()) > 0
      && PEM_write_bio_X509(certificate_text.get(), x) == 1
      && PEM_write_bio_PrivateKey(key_text.get(), key.get(), nullptr, nullptr,
                                  0, nullptr, nullptr)
           == 1;
  if (!is_done)
    return std::nullopt;
  return pem_pair{text_of_bio(certificate_text), text_of_bio(key_text)};
}

} // namespace

std::optional<pem_pair> create_authority(const std::string& name) {
  return sign_certificate(
    {name,
     3650,
     {{NID_basic_constraints, "critical,CA:TRUE,pathlen:0"},
      {NID_key_usage, "critical,keyCertSign,cRLSign"}}},
    nullptr, nullptr);
}

std::string certificate_of_key(const pem_pair& pair) {
  auto key = parse_private_key(pair.key);
  bio_ptr text{BIO_new(BIO_s_mem())};
  for (const auto& x : parse_certificates(pair.certificate))
    if (key && X509_check_private_key(x.get(), key.get()) == 1) {
      PEM_write_bio_X509(text.get(), x.get());
      break;
    }
  ERR_clear_error();
  return text_of_bio(text);
}

bool is_signed_by(const std::string& certificate,
                  const std::string& authorities) {
  auto own = parse_certificates(certificate);
  auto issuers = parse_certificates(authorities);
  auto has_signed = [&own](const x509_ptr& x) {
    return X509_verify(own.front().get(), X509_get0_pubkey(x.get())) == 1;
  };
  auto result
    = !own.empty() && std::any_of(issuers.begin(), issuers.end(), has_signed);
  ERR_clear_error();
  return result;
}

std::optional<pem_pair>
issue_certificate(const pem_pair& authority, const std::string& name,
                  const std::vector<std::string>& hosts) {
  bio_ptr certificate_text{BIO_new_mem_buf(authority.certificate.c_str(), -1)};
  x509_ptr issuer{
    PEM_read_bio_X509(certificate_text.get(), nullptr, nullptr, nullptr)};
  auto key = parse_private_key(authority.key);
  if (!issuer || !key || X509_check_private_key(issuer.get(), key.get()) != 1)
    return std::nullopt;
  certificate_plan plan{
    name,
    certificate_days,
    {{NID_basic_constraints, "critical,CA:FALSE"},
     {NID_key_usage, "critical,digitalSignature"},
     {NID_ext_key_usage,
      hosts.empty() ? "clientAuth" : "serverAuth,clientAuth"}}};
  std::string names = "DNS:localhost,IP:127.0.0.1,IP:::1";
  for (const auto& host : hosts) {
    in_addr ignored{};
    auto is_address = host.find(':') != std::string::npos
                      || ::inet_pton(AF_INET, host.c_str(), &ignored) == 1;
    names += (is_address ? ",IP:" : ",DNS:") + host;
  }
  if (!hosts.empty())
    plan.extensions.emplace_back(NID_subject_alt_name, names);
  return sign_certificate(plan, issuer.get(), key.get());
}

} // namespace covey::network
