// Answers gathered by who asked, so that each gets one message.

#pragma once

#include "covey/core/base/spare_batches.hpp"

#include <caf/actor_cast.hpp>

#include <utility>
#include <vector>

namespace covey {

/// Items by actor handle, in the order in which the handles were first seen.
/// Few handles at a time: a search looks at all of them.
template <class Handle, class Item>
class grouped {
public:
  void add(const Handle& to, Item&& item) {
    items_for(to).push_back(std::move(item));
  }
  /// Adds a default item, for the caller to fill in before it adds another.
  Item& emplace(const Handle& to) {
    return add_to_batch(items_for(to));
  }
  /// Valid until another handle is added.
  std::vector<Item>& items_for(const Handle& to) {
    for (auto& group : groups_)
      if (address_of(group.first) == address_of(to))
        return group.second;
    return add_group(to);
  }
  bool empty() const {
    return groups_.empty();
  }

  /// Calls `f(handle, items)` for each handle with items, and forgets them.
  template <class F>
  void take_all(F f) {
    for (auto& [to, items] : groups_)
      if (!items.empty())
        f(to, std::move(items));
    recycle(groups_);
  }

private:
  /// Comparing the handles themselves takes a call into CAF.
  static const void* address_of(const Handle& x) {
    return caf::actor_cast<caf::actor_control_block*>(x);
  }
  [[gnu::noinline]] std::vector<Item>& add_group(const Handle& to) {
    return add_to_batch(groups_, {to, spare_batch<Item>()}).second;
  }

  std::vector<std::pair<Handle, std::vector<Item>>> groups_;
};

} // namespace covey
