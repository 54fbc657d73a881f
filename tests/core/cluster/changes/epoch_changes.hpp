// Changes of epochs, as tests make them and look at them.

#pragma once

#include "covey/core/cluster/changes/epoch_change.hpp"
#include "covey/core/cluster/changes/next_epoch.hpp"
#include "covey/tests/core/epochs.hpp"

#include <caf/test/unit_test.hpp>

#include <string>

namespace covey::core::test {

/// The next epoch, which must be.
inline epoch after(const epoch& from, const epoch_change& change) {
  auto x = make_next(from, change);
  if (!x.next)
    CAF_FAIL("refused: " << x.error);
  CAF_CHECK(x.error.empty());
  CAF_CHECK(validate(*x.next).empty());
  CAF_CHECK(continues(from, *x.next));
  return *x.next;
}

/// Why there is none.
inline std::string why(const epoch& from, const epoch_change& change) {
  auto x = make_next(from, change);
  CAF_CHECK(x.next.has_value() == x.error.empty());
  CAF_CHECK(x.error.find('\n') == std::string::npos);
  return x.error;
}

inline bool contains(const std::string& text, const char* part) {
  auto found = text.find(part) != std::string::npos;
  if (!found)
    CAF_MESSAGE("no \"" << part << "\" in \"" << text << "\"");
  return found;
}

inline uuid id_of(const epoch& x, const char* name) {
  return x.members[x.find_member(name).value()].id;
}

inline member_state state_of(const epoch& x, size_t i) {
  return x.members.at(i).state;
}

inline keyspace make_keyspace(const char* name, uint32_t replicas) {
  keyspace result;
  result.name = name;
  result.replication.total = replicas;
  return result;
}

/// The end of the change that is under way.
inline finish_change finish(const epoch& x) {
  return {x.changes.front().member, x.changes.front().since};
}

} // namespace covey::core::test
