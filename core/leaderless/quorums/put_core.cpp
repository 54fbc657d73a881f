#include "covey/core/leaderless/quorums/put_core.hpp"

#include "covey/core/base/check.hpp"

namespace covey::core {

put_core::put_core(requirement need, bool strict, uint8_t homes)
  : need_(std::move(need)), strict_(strict), all_(first_homes(homes)) {
  COVEY_CHECK(homes <= max_homes);
  fallback_.fill(nobody);
}

void put_core::failed(uint8_t home) {
  failed_ |= only(home) & ~acked_;
}

void put_core::slow(uint8_t home) {
  slow_ |= only(home);
}

void put_core::set_fallback(uint8_t home, uint8_t place, bool counts) {
  fallback_[home] = place;
  counting_ &= ~only(home);
  if (place == here)
    return;
  COVEY_CHECK(place < max_places && !used(place));
  used_ |= only(place);
  if (counts)
    counting_ |= only(home);
}

void put_core::hinted(uint8_t place) {
  for (uint8_t i = 0; i < max_homes; ++i)
    if (fallback_[i] == place) {
      hinted_ |= only(i);
      counted_hints_ |= only(i) & counting_;
    }
}

void put_core::hint_failed(uint8_t place) {
  for (uint8_t i = 0; i < max_homes; ++i)
    if (fallback_[i] == place && !contains(hinted_, i))
      fallback_[i] = nobody;
}

void put_core::kept(uint8_t home) {
  hinted_ |= only(home);
}

void put_core::give_up(uint8_t home) {
  given_up_ |= only(home);
}

} // namespace covey::core
