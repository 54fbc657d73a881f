#include "covey/runtime/redis/redis_users.hpp"

#include "covey/messages/network/digest.hpp"

#include <algorithm>
#include <cctype>
#include <fstream>
#include <sstream>

namespace covey::runtime {

namespace {

constexpr size_t hash_digits = 64;

bool is_hash(const std::string& x) {
  return x.size() == hash_digits
         && std::all_of(x.begin(), x.end(), [](unsigned char c) {
              return std::isxdigit(c) != 0 && std::isupper(c) == 0;
            });
}

} // namespace

std::string redis_users::read(const std::string& path) {
  std::ifstream in{path};
  if (!in)
    return path
           + " cannot be read: check redis.users-file and the file's "
             "permissions";
  std::string line;
  for (size_t number = 1; std::getline(in, line); ++number) {
    std::istringstream words{line};
    std::string name;
    std::string hash;
    std::string more;
    if (!(words >> name) || name.front() == '#')
      continue;
    if (!(words >> hash) || !is_hash(hash) || words >> more)
      return path + ", line " + std::to_string(number)
             + ": expected a user name and the password's SHA-256 as 64 "
               "lowercase hex digits; compute it with: printf '%s' PASSWORD | "
               "sha256sum";
    hashes_[name] = hash;
  }
  return hashes_.empty() ? path + " contains no users: add a 'NAME SHA256' line"
                         : std::string{};
}

bool redis_users::contains(const std::string& name,
                           const std::string& password) const {
  auto given = network::sha256(password);
  auto i = hashes_.find(name);
  const auto& known = i != hashes_.end() ? i->second : std::string(64, 'x');
  return network::is_same_secret(given, known);
}

} // namespace covey::runtime
