#include "covey/messages/network/certificate_facts.hpp"

#include <arpa/inet.h>
#include <array>
#include <ctime>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

namespace covey::network {

namespace {

std::string bytes_of_string(const ASN1_STRING* x) {
  return {reinterpret_cast<const char*>(ASN1_STRING_get0_data(x)),
          static_cast<size_t>(ASN1_STRING_length(x))};
}

std::string first_common_name(X509& x) {
  auto* subject = X509_get_subject_name(&x);
  auto at = X509_NAME_get_index_by_NID(subject, NID_commonName, -1);
  return at < 0 ? std::string{}
                : bytes_of_string(
                  X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, at)));
}

std::vector<std::string> alternative_names(X509& x) {
  auto* names = static_cast<GENERAL_NAMES*>(
    X509_get_ext_d2i(&x, NID_subject_alt_name, nullptr, nullptr));
  std::vector<std::string> result;
  for (int i = 0; i < sk_GENERAL_NAME_num(names); ++i) {
    const auto* name = sk_GENERAL_NAME_value(names, i);
    if (name->type == GEN_DNS)
      result.push_back(bytes_of_string(name->d.dNSName));
    if (name->type != GEN_IPADD)
      continue;
    auto bytes = bytes_of_string(name->d.iPAddress);
    auto is_ipv4 = bytes.size() == sizeof(in_addr);
    std::array<char, INET6_ADDRSTRLEN> text{};
    if ((is_ipv4 || bytes.size() == sizeof(in6_addr))
        && ::inet_ntop(is_ipv4 ? AF_INET : AF_INET6, bytes.data(), text.data(),
                       text.size())
             != nullptr)
      result.emplace_back(text.data());
  }
  GENERAL_NAMES_free(names);
  return result;
}

} // namespace

std::string serial_text_of(X509& x) {
  auto* number = ASN1_INTEGER_to_BN(X509_get0_serialNumber(&x), nullptr);
  auto* text = number != nullptr ? BN_bn2hex(number) : nullptr;
  std::string result = text != nullptr ? text : "";
  OPENSSL_free(text);
  BN_free(number);
  return result;
}

certificate_facts facts_of(X509& x) {
  certificate_facts result;
  result.name = first_common_name(x);
  result.serial = serial_text_of(x);
  result.hosts = alternative_names(x);
  result.is_authority = X509_check_ca(&x) != 0;
  result.is_node = X509_check_purpose(&x, X509_PURPOSE_SSL_SERVER, 0) == 1;
  if (std::tm date{}; ASN1_TIME_to_tm(X509_get0_notAfter(&x), &date) == 1)
    result.expiry_s = ::timegm(&date);
  return result;
}

std::vector<x509_ptr> parse_certificates(const std::string& pem) {
  std::vector<x509_ptr> result;
  bio_ptr in{BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size()))};
  while (auto* x = PEM_read_bio_X509(in.get(), nullptr, nullptr, nullptr))
    result.emplace_back(x);
  ERR_clear_error();
  return result;
}

std::optional<certificate_facts>
read_certificate_facts(const std::string& pem) {
  auto all = parse_certificates(pem);
  return all.empty() ? std::nullopt : std::optional{facts_of(*all.front())};
}

bool is_valid_for(X509& x, const std::string& host) {
  constexpr int not_an_address = -2;
  auto result = X509_check_ip_asc(&x, host.c_str(), 0);
  if (result == not_an_address)
    result = X509_check_host(&x, host.data(), host.size(), 0, nullptr);
  ERR_clear_error();
  return result == 1;
}

} // namespace covey::network
