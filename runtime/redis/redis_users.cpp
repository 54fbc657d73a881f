
#include "covey/runtime/redis/redis_users.hpp"

#include <fstream>
#include <sstream>
#include <sys/stat.h>
#include <utility>

namespace covey::runtime {

redis_users::version redis_users::current_version() const {
  struct stat x {};
  if (::stat(path_.c_str(), &x) != 0)
    return {};
  return {x.st_ino, x.st_size, x.st_ctim.tv_sec, x.st_ctim.tv_nsec};
}

std::string redis_users::read(const std::string& path) {
  path_ = path;
  read_ = current_version();
  std::ifstream in{path};
  if (!in)
    return path
           + " cannot be read: check redis.users-file and the file's "
             "permissions";
  std::ostringstream text;
  text << in.rdbuf();
  auto parsed = std::make_shared<core::users_file>();
  if (auto problem = parsed->parse(text.str()); !problem.empty())
    return path + ": " + problem;
  std::atomic_store(&users_, std::shared_ptr<const core::users_file>{parsed});
  current_ = parsed.get();
  return {};
}

bool redis_users::has_new_version() {
  if (path_.empty())
    return false;
  auto now = current_version();
  return std::exchange(polled_, now) == now && now != read_;
}

} // namespace covey::runtime
