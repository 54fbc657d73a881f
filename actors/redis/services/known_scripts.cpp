#include "covey/actors/redis/services/known_scripts.hpp"

#include <utility>

namespace covey::redis {

bool known_scripts::load(const std::string& user, const std::string& sha,
                         const std::string& source) {
  auto result = node_.scripts.lock()->load(user, sha, source);
  ++node_.scripts_version;
  return result;
}

void known_scripts::remember(const std::string& sha,
                             const std::string& source) {
  if (find(sha) != nullptr)
    return;
  node_.scripts.lock()->remember(sha, source);
  ++node_.scripts_version;
}

known_scripts::script* known_scripts::find(const std::string& sha) {
  refresh();
  if (auto i = found_.find(sha); i != found_.end())
    return &i->second;
  auto source = node_.scripts.lock()->find(sha);
  return source ? &found_.emplace(sha, script{std::move(source)}).first->second
                : nullptr;
}

void known_scripts::clear() {
  node_.scripts.lock()->clear();
  ++node_.scripts_version;
}

void known_scripts::refresh() {
  auto newest = node_.scripts_version.load();
  if (std::exchange(version_, newest) != newest)
    found_.clear();
}

} // namespace covey::redis
