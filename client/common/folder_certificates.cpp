#include "covey/client/common/folder_certificates.hpp"

#include <filesystem>
#include <fstream>

namespace covey::client {

folder_certificates read_folder_certificates(const std::string& directory) {
  constexpr size_t max_file_bytes = 64 << 10;
  folder_certificates result;
  std::error_code code;
  for (std::filesystem::directory_iterator i{directory, code}, end;
       !code && i != end; i.increment(code)) {
    if (std::error_code ignored;
        i->path().extension() != ".crt" || !i->is_regular_file(ignored))
      continue;
    std::string pem(max_file_bytes, '\0');
    std::ifstream in{i->path(), std::ios::binary};
    in.read(pem.data(), static_cast<std::streamsize>(pem.size()));
    pem.resize(static_cast<size_t>(in.gcount()));
    if (auto facts = network::read_certificate_facts(pem);
        facts && !facts->is_authority)
      result[i->path().stem().string()] = {std::move(pem), std::move(*facts)};
  }
  return result;
}

std::vector<std::string> users_with_keys(const std::string& directory) {
  std::vector<std::string> result;
  for (const auto& [name, x] : read_folder_certificates(directory))
    if (std::error_code ignored;
        !x.facts.is_node
        && std::filesystem::exists(
          std::filesystem::path{directory} / (name + ".key"), ignored))
      result.push_back(name);
  return result;
}

} // namespace covey::client
