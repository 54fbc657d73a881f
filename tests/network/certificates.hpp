// Certificates for tests, good and bad.

#pragma once

#include "covey/messages/network/issuing.hpp"
#include "covey/messages/network/tls_files.hpp"

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <stdexcept>
#include <string>
#include <vector>

namespace covey::test {

/// A new folder, gone at the end.
class certificate_folder {
public:
  certificate_folder() {
    auto name = (std::filesystem::temp_directory_path() / "covey-certs-XXXXXX")
                  .string();
    if (::mkdtemp(name.data()) == nullptr)
      throw std::runtime_error("no temporary folder");
    path_ = name;
  }

  ~certificate_folder() {
    std::error_code ignored;
    std::filesystem::remove_all(path_, ignored);
  }

  certificate_folder(const certificate_folder&) = delete;
  certificate_folder& operator=(const certificate_folder&) = delete;

  const std::filesystem::path& path() const {
    return path_;
  }

private:
  std::filesystem::path path_;
};

/// Writes ca.crt and ca.key of a new CA, and NAME.crt and NAME.key for each
/// name.
inline void issue_certificates(const std::filesystem::path& folder,
                               const std::vector<std::string>& nodes,
                               const std::vector<std::string>& clients) {
  auto save = [&folder](const std::string& name,
                        const std::optional<network::pem_pair>& x) {
    if (!x)
      throw std::runtime_error("cannot issue the certificate " + name);
    std::ofstream{folder / (name + ".crt")} << x->certificate;
    std::ofstream{folder / (name + ".key")} << x->key;
    std::filesystem::permissions(folder / (name + ".key"),
                                 std::filesystem::perms{0600});
    return *x;
  };
  std::filesystem::create_directories(folder);
  auto authority = save("ca", network::create_authority("covey private CA"));
  for (const auto& name : nodes)
    save(name, network::issue_certificate(authority, name, {name}));
  for (const auto& name : clients)
    save(name, network::issue_certificate(authority, name, {}));
}

/// The files that tests/certificates.sh lists. They take a second or more, so
/// all tests share them.
inline const std::filesystem::path& made_certificates() {
  static const certificate_folder folder;
  static const bool made = [] {
    for (const auto& path : {folder.path(), folder.path() / "foreign"})
      issue_certificates(path, {"n1", "n2", "n3"}, {"client"});
    auto script = std::filesystem::path{COVEY_SOURCE_FOLDER} / "tests"
                  / "certificates.sh";
    return std::system((script.string() + " " + folder.path().string()).c_str())
           == 0;
  }();
  if (!made)
    throw std::runtime_error("tests/certificates.sh failed");
  return folder.path();
}

/// A copy of them of its own, which a test may spoil.
class certificates {
public:
  certificates() {
    std::filesystem::copy(made_certificates(), folder_.path(),
                          std::filesystem::copy_options::recursive);
  }

  std::string path(const std::string& name) const {
    return (folder_.path() / name).string();
  }

  network::tls_files files(const std::string& certificate,
                           const std::string& key,
                           const std::string& ca = "ca.crt") const {
    return {path(certificate), path(key), path(ca)};
  }

  /// Those of a node, or of "client".
  network::tls_files of(const std::string& name) const {
    return files(name + ".crt", name + ".key");
  }

private:
  certificate_folder folder_;
};

} // namespace covey::test
