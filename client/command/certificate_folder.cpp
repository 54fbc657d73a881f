#include "covey/client/command/certificate_folder.hpp"

#include "covey/client/description/secret_files.hpp"
#include "covey/core/base/utc_text.hpp"
#include "covey/messages/ini/text_file.hpp"

#include <ctime>
#include <fcntl.h>
#include <filesystem>
#include <sys/file.h>
#include <unistd.h>

namespace covey::client {

namespace {

/// The certificate and the key of a CA that does not sign yet.
constexpr const char* next_authority_file = "next-ca.pem";
constexpr const char* authority_name = "covey private CA";
constexpr const char* openssl_fails
  = "OpenSSL cannot create a certificate; check its configuration";

} // namespace

certificate_folder::certificate_folder(const std::string& directory)
  : directory_(directory),
    lock_(::open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC)) {
  if (lock_ >= 0)
    ::flock(lock_, LOCK_EX);
}

certificate_folder::~certificate_folder() {
  if (lock_ >= 0)
    ::close(lock_);
}

bool certificate_folder::has_files(const std::string& name) const {
  return file_exists(path_of(name + ".crt"))
         || file_exists(path_of(name + ".key"));
}

std::string certificate_folder::prepare(const std::string& file,
                                        const std::string& text,
                                        bool is_secret) const {
  auto path = path_of(file + ".new");
  std::error_code ignored;
  std::filesystem::remove(path, ignored);
  auto error = create_secret_file(path, text);
  if (error.empty() && !is_secret)
    std::filesystem::permissions(path, std::filesystem::perms{0644}, ignored);
  return error;
}

std::string certificate_folder::commit(const std::string& file) const {
  std::error_code code;
  std::filesystem::rename(path_of(file + ".new"), path_of(file), code);
  return code ? "cannot write '" + path_of(file) + "': " + code.message() : "";
}

std::string certificate_folder::write_public(const std::string& file,
                                             const std::string& text) const {
  auto error = prepare(file, text, false);
  return error.empty() ? commit(file) : error;
}

std::string certificate_folder::write_secret(const std::string& file,
                                             const std::string& text) const {
  auto error = prepare(file, text, true);
  return error.empty() ? commit(file) : error;
}

std::string certificate_folder::write_pair(const std::string& name,
                                           const network::pem_pair& x) const {
  // A full disk must not leave a new key beside the old certificate.
  auto error = prepare(name + ".crt", x.certificate, false);
  if (error.empty())
    error = write_secret(name + ".key", x.key);
  return error.empty() ? commit(name + ".crt") : error;
}

std::string certificate_folder::read_trusted(std::string& out) const {
  std::string error;
  out = ini::read_text_file(path_of("ca.crt"), error).value_or("");
  if (!out.empty() && out.back() != '\n')
    out += '\n';
  return error.empty() ? error : error + "; name the directory that has the CA";
}

std::string certificate_folder::read_next(network::pem_pair& out) const {
  std::string error;
  auto text
    = ini::read_text_file(path_of(next_authority_file), error).value_or("");
  auto key = text.find("-----BEGIN PRIVATE KEY");
  out = {network::certificate_of_key({text, text}),
         text.substr(std::min(key, text.size()))};
  if (error.empty() && (out.certificate.empty() || out.key.empty()))
    return path_of(next_authority_file)
           + " is damaged; delete it, and run --renew-ca begin again";
  return error;
}

std::string certificate_folder::open_authority() {
  if (!has_files("ca")) {
    std::error_code ignored;
    std::filesystem::create_directories(directory_, ignored);
    auto created = network::create_authority(authority_name);
    if (!created)
      return openssl_fails;
    if (auto error = write_pair("ca", *created); !error.empty())
      return error;
  }
  auto error = read_trusted(trusted_);
  if (!error.empty())
    return error;
  authority_.key = ini::read_text_file(path_of("ca.key"), error).value_or("");
  if (!error.empty())
    return error + "; run the command where the CA's key is";
  authority_.certificate
    = network::certificate_of_key({trusted_, authority_.key});
  if (authority_.certificate.empty())
    return "cannot sign with " + path_of("ca.key")
           + "; check that it belongs to a certificate in ca.crt";
  return {};
}

std::string
certificate_folder::issue(const std::string& name,
                          const std::string& common_name,
                          const std::vector<std::string>& hosts) const {
  auto issued = network::issue_certificate(authority_, common_name, hosts);
  return issued ? write_pair(name, *issued) : openssl_fails;
}

std::string certificate_folder::keep_replaced(const std::string& name,
                                              const std::string& pem) const {
  constexpr std::string_view last_line = "-----END CERTIFICATE-----";
  auto file = name + ".crt.old";
  std::string error;
  auto earlier = file_exists(path_of(file))
                   ? ini::read_text_file(path_of(file), error)
                   : std::string{};
  if (!earlier)
    return error;
  auto text = pem;
  for (size_t begin = 0, end = 0;
       (end = earlier->find(last_line, begin)) != std::string::npos;
       begin = end + last_line.size()) {
    auto one = earlier->substr(begin, end + last_line.size() - begin);
    if (auto facts = network::read_certificate_facts(one);
        facts && facts->expiry_s > std::time(nullptr))
      text += one.substr(one.find("-----BEGIN")) + '\n';
  }
  return write_public(file, text);
}

std::string certificate_folder::begin_next_authority() const {
  std::string trusted;
  auto error = read_trusted(trusted);
  if (error.empty() && !file_exists(path_of(next_authority_file))) {
    if (network::parse_certificates(trusted).size() > 1)
      return "ca.crt has several CAs already; run --renew-ca finish, which "
             "keeps only the one that signs";
    // Some clients look a CA up by its name alone.
    auto created = network::create_authority(
      authority_name + core::utc_text(std::time(nullptr), " %F %T"));
    error = created ? write_secret(next_authority_file,
                                   created->certificate + created->key)
                    : openssl_fails;
  }
  network::pem_pair next;
  if (error.empty())
    error = read_next(next);
  if (!error.empty() || network::is_signed_by(next.certificate, trusted))
    return error;
  return write_public("ca.crt", trusted + next.certificate);
}

std::string certificate_folder::switch_authority() const {
  constexpr const char* too_early
    = "ca.crt has no new CA yet; run --renew-ca begin, and copy ca.crt to all "
      "nodes and clients";
  std::string trusted;
  if (auto error = read_trusted(trusted); !error.empty())
    return error;
  if (!file_exists(path_of(next_authority_file)))
    return network::parse_certificates(trusted).size() > 1 ? "" : too_early;
  network::pem_pair next;
  if (auto error = read_next(next); !error.empty())
    return error;
  if (!network::is_signed_by(next.certificate, trusted))
    return too_early;
  auto error = write_secret("ca.key", next.key);
  if (std::error_code ignored; error.empty())
    std::filesystem::remove(path_of(next_authority_file), ignored);
  return error;
}

std::string certificate_folder::finish_authority(
  const folder_certificates& existing) const {
  if (file_exists(path_of(next_authority_file)))
    return "the new CA does not sign yet; run --renew-ca switch first";
  for (const auto& [name, x] : existing)
    if (network::is_signed_by(x.pem, trusted_)
        && !network::is_signed_by(x.pem, signer()))
      return name
             + ".crt still needs an old CA; run --renew-ca switch, or delete "
               "the file if it is no longer used";
  if (network::parse_certificates(trusted_).size() == 1)
    return {};
  auto error = write_public("ca.crt.old", trusted_);
  return error.empty() ? write_public("ca.crt", signer()) : error;
}

} // namespace covey::client
