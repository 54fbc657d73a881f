// The files of `covey certs`: the CA, and the certificates that it signs.

#pragma once

#include "covey/client/common/folder_certificates.hpp"
#include "covey/messages/network/issuing.hpp"

#include <string>
#include <vector>

namespace covey::client {

/// Methods that return a string return an error, or nothing. Each file is
/// replaced by a rename, and a step that was interrupted can be repeated.
class certificate_folder {
public:
  /// Waits until no other command works in the directory, if it exists.
  explicit certificate_folder(const std::string& directory);
  ~certificate_folder();
  certificate_folder(const certificate_folder&) = delete;
  certificate_folder& operator=(const certificate_folder&) = delete;

  std::string path_of(const std::string& file) const {
    return directory_ + '/' + file;
  }
  /// Whether NAME.crt or NAME.key exists.
  bool has_files(const std::string& name) const;
  /// Replaces a file that everyone may read.
  std::string write_public(const std::string& file,
                           const std::string& text) const;

  /// Prepares `issue`. Creates the directory and the CA if there is none.
  std::string open_authority();
  /// Of the open CA: its certificate, and the file ca.crt.
  const std::string& signer() const {
    return authority_.certificate;
  }
  const std::string& trusted() const {
    return trusted_;
  }

  /// Creates or replaces NAME.crt and NAME.key. A user's has no `hosts`.
  std::string issue(const std::string& name, const std::string& common_name,
                    const std::vector<std::string>& hosts) const;

  /// Puts `pem` first in NAME.crt.old, which has all replaced certificates of a
  /// user that have not expired, so that one command can revoke them.
  std::string keep_replaced(const std::string& name,
                            const std::string& pem) const;

  /// Creates the next CA, and adds it to ca.crt. The old one still signs.
  std::string begin_next_authority() const;
  /// Makes the next CA the one that signs. Does nothing if that has happened.
  std::string switch_authority() const;
  /// Leaves only the open CA in ca.crt, unless one of `existing` needs another.
  std::string finish_authority(const folder_certificates& existing) const;

private:
  /// Writes FILE.new, which `commit` then renames.
  std::string prepare(const std::string& file, const std::string& text,
                      bool is_secret) const;
  std::string commit(const std::string& file) const;
  std::string write_secret(const std::string& file,
                           const std::string& text) const;
  std::string write_pair(const std::string& name,
                         const network::pem_pair& x) const;
  std::string read_trusted(std::string& out) const;
  std::string read_next(network::pem_pair& out) const;

  std::string directory_;
  int lock_;
  network::pem_pair authority_;
  std::string trusted_;
};

} // namespace covey::client
