#include "covey/messages/network/node_list.hpp"

#include "covey/core/base/name.hpp"
#include "covey/core/base/parsing.hpp"
#include "covey/messages/ini/text_file.hpp"

#include <arpa/inet.h>
#include <iomanip>
#include <limits>
#include <sstream>

namespace covey::network {

std::string listed_node::address() const {
  constexpr uint16_t default_port = 7101;
  return (host.find(':') == std::string::npos ? host : '[' + host + ']') + ':'
         + std::to_string(port != 0 ? port : default_port);
}

std::optional<listed_node> parse_listed_node(std::string_view text) {
  listed_node result;
  if (text.find('=') != std::string_view::npos)
    if (result.name = core::take_until(text, '='); !core::is_name(result.name))
      return std::nullopt;
  if (auto colon = text.rfind(':');
      colon != std::string_view::npos && text.back() != ']') {
    result.port = core::to_number<uint16_t>(text.substr(colon + 1)).value_or(0);
    text = text.substr(0, result.port != 0 ? colon : 0);
  }
  auto is_ipv6 = text.size() > 2 && text.front() == '[' && text.back() == ']';
  result.host = is_ipv6 ? text.substr(1, text.size() - 2) : text;
  in6_addr ignored{};
  auto is_valid = is_ipv6
                    ? ::inet_pton(AF_INET6, result.host.c_str(), &ignored) == 1
                    : core::is_host(text)
                        && std::all_of(text.begin(), text.end(), [](char c) {
                             return core::is_name({&c, 1});
                           });
  return is_valid ? std::optional{result} : std::nullopt;
}

std::vector<std::string> read_list_entries(const std::string& path) {
  constexpr int max_entry_bytes = 512;
  std::string ignored;
  std::istringstream in{ini::read_text_file(path, ignored).value_or("")};
  std::vector<std::string> result;
  for (std::string word; in >> std::setw(max_entry_bytes) >> word;) {
    if (word.find_first_of("#;") == 0)
      in.ignore(std::numeric_limits<std::streamsize>::max(), '\n');
    else
      result.push_back(word);
  }
  return result;
}

std::vector<listed_node> read_node_list(const std::string& directory,
                                        std::string& error) {
  auto path = directory + '/' + node_list_file;
  std::vector<listed_node> result;
  for (const auto& word : read_list_entries(path)) {
    auto node = parse_listed_node(word);
    if (!node || node->name.empty()) {
      error = path + ": entry " + std::to_string(result.size() + 1)
              + " is not NAME=HOST:PORT in plain ASCII; correct it, or copy "
                "the file of 'covey certs' again";
      return {};
    }
    result.push_back(std::move(*node));
  }
  return result;
}

} // namespace covey::network
