#include "covey/core/redis/script_cache.hpp"

namespace covey::core {

bool script_cache::load(const std::string& sha, const std::string& source) {
  if (loaded_.count(sha) > 0)
    return true;
  if (loaded_bytes_ + cost(source) > max_loaded_bytes)
    return false;
  loaded_bytes_ += cost(source);
  loaded_.emplace(sha, std::make_shared<std::string>(source));
  return true;
}

void script_cache::remember(const std::string& sha, const std::string& source) {
  if (find(sha) != nullptr)
    return;
  evaluated_.push_front({sha, std::make_shared<std::string>(source)});
  positions_.emplace(sha, evaluated_.begin());
  evaluated_bytes_ += cost(source);
  while (evaluated_bytes_ > max_evaluated_bytes) {
    evaluated_bytes_ -= cost(*evaluated_.back().source);
    positions_.erase(evaluated_.back().sha);
    evaluated_.pop_back();
  }
}

script_cache::source_ptr script_cache::find(const std::string& sha) {
  if (auto i = loaded_.find(sha); i != loaded_.end())
    return i->second;
  auto i = positions_.find(sha);
  if (i == positions_.end())
    return nullptr;
  evaluated_.splice(evaluated_.begin(), evaluated_, i->second);
  return i->second->source;
}

} // namespace covey::core
