// Where members may be, beside what the epoch says: an address changes before
// an epoch can be decided about it.

#pragma once

#include "covey/core/cluster/ring/epoch.hpp"

#include <memory>
#include <string>
#include <vector>

namespace covey {

/// Nothing in it is believed before who answers there has proven who it is.
/// What members tell of themselves may be noted and read by any thread.
class address_book {
public:
  explicit address_book(size_t max_members)
    : told_(max_members), found_(max_members) {}

  /// Where this node takes connections.
  core::member_address own;
  /// What the configuration says of members that it names.
  std::vector<core::member> listed;
  /// Addresses of members that it does not name.
  std::vector<core::member_address> unnamed;

  /// It says so itself.
  void tell(core::member_index m, core::member_address where) const;
  /// It has answered there.
  void find(core::member_index m, core::member_address where) const;
  /// Where to look for `m`, the likeliest first; never empty.
  std::vector<core::member_address> of(core::member_index m,
                                       const core::epoch& newest) const;
  /// Members, this one included, that have said to be elsewhere than `newest`
  /// has it. Empty as long as it is right about this one: each sees to its own.
  std::vector<core::member_address> moved(core::member_index self,
                                          const core::epoch& newest) const;

private:
  using entries = std::vector<std::shared_ptr<const core::member_address>>;

  /// Whether another member than `id` has answered there.
  bool is_taken(const core::member_address& where, const core::uuid& id) const;

  mutable entries told_;
  mutable entries found_;
};

} // namespace covey
