#include "covey/core/redis/script_cache.hpp"

#include <algorithm>

namespace covey::core {

bool script_cache::make_room(const account& own, size_t bytes) {
  while (loaded_bytes_ + bytes > max_loaded_bytes) {
    auto& largest = std::max_element(accounts_.begin(), accounts_.end(),
                                     [](const auto& x, const auto& y) {
                                       return x.second.bytes < y.second.bytes;
                                     })
                      ->second;
    if (largest.bytes <= own.bytes + bytes)
      return false;
    // The newest, because an application loads what it needs when it starts.
    const auto& evicted = largest.scripts.back();
    largest.bytes -= cost(*evicted.source);
    loaded_bytes_ -= cost(*evicted.source);
    loaded_.erase(evicted.sha);
    largest.scripts.pop_back();
  }
  return true;
}

bool script_cache::load(const std::string& user, const std::string& sha,
                        const std::string& source) {
  // Otherwise every user that ever loaded a script would keep an account.
  if (accounts_.count(user) == 0)
    for (auto i = accounts_.begin(); i != accounts_.end();)
      i = i->second.scripts.empty() ? accounts_.erase(i) : std::next(i);
  auto& own = accounts_[user];
  auto bytes = cost(source);
  if (auto i = loaded_.find(sha); i != loaded_.end()) {
    auto& [owner, position] = i->second;
    if (own.bytes + bytes < owner->bytes) {
      own.scripts.splice(own.scripts.end(), owner->scripts, position);
      own.bytes += bytes;
      owner->bytes -= bytes;
      owner = &own;
    }
    return true;
  }
  if (!make_room(own, bytes))
    return false;
  own.bytes += bytes;
  loaded_bytes_ += bytes;
  loaded_[sha]
    = {&own, own.scripts.insert(own.scripts.end(),
                                {sha, std::make_shared<std::string>(source)})};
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
    return i->second.position->source;
  auto i = positions_.find(sha);
  if (i == positions_.end())
    return nullptr;
  evaluated_.splice(evaluated_.begin(), evaluated_, i->second);
  return i->second->source;
}

} // namespace covey::core
