#include "covey/core/redis/users_file.hpp"

#include "covey/core/redis/arguments.hpp"

#include <algorithm>
#include <sstream>

namespace covey::core {

namespace {

bool is_sha256(const std::string& x) {
  constexpr size_t digits = 64;
  return x.size() == digits
         && x.find_first_not_of("0123456789abcdefABCDEF") == std::string::npos;
}

/// Removes what editors add: byte-order marks, no-break spaces and CR.
std::string plain_lines(std::string_view text) {
  std::string result;
  auto skips = [&text](std::string_view prefix) {
    auto found = text.substr(0, prefix.size()) == prefix;
    text.remove_prefix(found ? prefix.size() : 0);
    return found;
  };
  while (!text.empty()) {
    if (skips("\xef\xbb\xbf") || skips("\xc2\xa0")) {
      result += ' ';
    } else if (skips("\r\n") || skips("\r")) {
      result += '\n';
    } else {
      result += text.front();
      text.remove_prefix(1);
    }
  }
  return result;
}

} // namespace

std::string users_file::parse(std::string_view text) {
  if (text.find('\0') != std::string_view::npos)
    return "it is binary or UTF-16; save it as UTF-8";
  std::istringstream in{plain_lines(text)};
  std::string line;
  for (size_t number = 1; std::getline(in, line); ++number) {
    std::istringstream words{line};
    std::string name;
    std::string hash;
    std::string more;
    if (!(words >> name) || name.front() == '#')
      continue;
    words >> hash >> more;
    // sha256sum prints the name of its standard input after the hash.
    if (more == "-" || more == "*-") {
      more.clear();
      words >> more;
    }
    if (!is_sha256(hash) || !more.empty())
      return "line " + std::to_string(number)
             + ": expected a user name and the password's SHA-256 as 64 hex "
               "digits; compute it with: printf '%s' PASSWORD | sha256sum";
    hashes_.emplace(name, lower(hash));
  }
  return hashes_.empty() ? "it contains no users; add a 'NAME SHA256' line"
                         : "";
}

std::vector<std::string> users_file::hashes_of(const std::string& name) const {
  std::vector<std::string> result;
  for (auto [i, end] = hashes_.equal_range(name); i != end; ++i)
    result.push_back(i->second);
  return result;
}

bool users_file::contains(const entry& x) const {
  auto hashes = hashes_of(x.name);
  return std::find(hashes.begin(), hashes.end(), x.hash) != hashes.end();
}

} // namespace covey::core
