#include "covey/core/base/hash.hpp"

#define XXH_INLINE_ALL
#include <xxhash.h>

namespace covey::core {

[[gnu::flatten]] uint64_t hash64(std::string_view bytes) {
  return XXH3_64bits(bytes.data(), bytes.size());
}

[[gnu::flatten]] uint64_t hash64(std::string_view bytes, uint64_t seed) {
  return XXH3_64bits_withSeed(bytes.data(), bytes.size(), seed);
}

} // namespace covey::core
