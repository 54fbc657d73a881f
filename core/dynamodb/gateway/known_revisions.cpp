#include "covey/core/dynamodb/gateway/known_revisions.hpp"

#include <algorithm>

namespace covey::core::dynamodb {

table_revision known_revisions::of(const std::string& name) const {
  auto i = by_name_.find(name);
  return i != by_name_.end() ? i->second.revision : table_revision{};
}

bool known_revisions::note(const std::string& name, table_revision found,
                           table_revision before) {
  auto known = of(name);
  if (known == found || !(known < found || known == before))
    return false;
  by_name_[name] = {found, ++changes_};
  if (by_name_.size() > max_names)
    by_name_.erase(std::min_element(by_name_.begin(), by_name_.end(),
                                    [](const auto& x, const auto& y) {
                                      return x.second.change < y.second.change;
                                    }));
  return true;
}

} // namespace covey::core::dynamodb
