// Which writes a full disk accepts, and when expired keys may go meanwhile.

#define CAF_SUITE core.disk_reserve

#include "covey/core/leaderless/disk_reserve.hpp"
#include "covey/core/leaderless/mergeable/entry.hpp"
#include "covey/core/leaderless/repair/expiry_horizon.hpp"

#include <caf/test/unit_test.hpp>

#include <string>

namespace disk_reserve_test {

using namespace covey::core;

namespace {

const std::string large(100, 'v');

/// `base` after a write that replaces all of it. An empty value deletes.
record overwritten(record base, uint64_t counter, std::string_view value) {
  covey::core::write change;
  change.seen = base.seen;
  change.fresh.id = {1, counter};
  change.fresh.stamp = counter;
  change.fresh.value = value;
  change.fresh.tombstone = value.empty();
  apply(base, change, conflict_policy::siblings);
  return base;
}

space_use use_of(const record& stored, const record& incoming,
                 bool is_needed = false) {
  return space_use_of_merge(stored, incoming, conflict_policy::siblings,
                            is_needed, 0);
}

} // namespace

CAF_TEST(a record is judged by what it does to the stored one) {
  auto stored = overwritten({}, 1, large);
  auto deleted = overwritten(stored, 2, "");
  auto shorter = overwritten(stored, 2, std::string_view{large}.substr(1));
  CAF_CHECK(use_of({}, stored) == space_use::data);
  CAF_CHECK(use_of(stored, overwritten(stored, 2, large)) == space_use::data);
  CAF_CHECK(use_of({}, stored, true) == space_use::reserve);
  CAF_CHECK(use_of(stored, shorter) == space_use::reserve);
  CAF_CHECK(use_of(stored, deleted) == space_use::none);
  CAF_CHECK(use_of(stored, stored) == space_use::none);
  CAF_CHECK(use_of(deleted, stored) == space_use::none);
}

CAF_TEST(tombstones that free nothing leave the last of the reserve) {
  auto tombstone = overwritten({}, 1, "");
  for (auto use : {use_of({}, tombstone), space_use_of_delete({}),
                   space_use_of_hint(tombstone)})
    CAF_CHECK(fits_full_disk(use, false) && !fits_full_disk(use, true));
  auto value = overwritten({}, 1, large);
  CAF_CHECK(fits_full_disk(space_use_of_delete(value), true));
  CAF_CHECK(!fits_full_disk(space_use_of_hint(value), false));
}

CAF_TEST(a key that has expired accepts any record) {
  auto expiry = encode_entry(entry_kind::expiry, {{}, encode_expiry(5'000)});
  auto stored = overwritten({}, 1, expiry);
  stored.siblings[0].entry = entry_kind::expiry;
  auto incoming = overwritten(stored, 2, large);
  auto use_at = [&](uint64_t now_ms) {
    return space_use_of_merge(stored, incoming, conflict_policy::mergeable,
                              false, now_ms);
  };
  CAF_CHECK(use_at(4'999) == space_use::data);
  CAF_CHECK(use_at(5'001) == space_use::none);
}

CAF_TEST(an expired key that arrives late voids the sessions before it) {
  expiry_horizon horizon;
  horizon.checked(1'000, 100);
  CAF_CHECK_EQUAL(horizon.at_ms(), 900u);
  horizon.expired_key_arrived(2'000);
  horizon.checked(1'999, 100);
  CAF_CHECK_EQUAL(horizon.at_ms(), 0u);
  horizon.checked(2'001, 100);
  CAF_CHECK_EQUAL(horizon.at_ms(), 1'901u);
}

} // namespace disk_reserve_test
