// The certificates of nodes and users in a directory of `covey certs`.

#pragma once

#include "covey/messages/network/certificate_facts.hpp"

#include <map>
#include <string>

namespace covey::client {

struct folder_certificate {
  std::string pem;
  network::certificate_facts facts;
};

/// By the name of the file without ".crt".
using folder_certificates = std::map<std::string, folder_certificate>;

/// Leaves out CAs, and files that cannot be read or hold no certificate.
folder_certificates read_folder_certificates(const std::string& directory);

/// The users whose certificate and key are both in the directory.
std::vector<std::string> users_with_keys(const std::string& directory);

} // namespace covey::client
