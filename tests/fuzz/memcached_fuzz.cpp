// Arbitrary bytes get the same Memcached replies however they arrive.

#include "covey/tests/fuzz/memcached_input.hpp"

// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer requires this name.
extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  if (size == 0)
    return 0;
  std::string_view bytes{reinterpret_cast<const char*>(data) + 1, size - 1};
  COVEY_CHECK(
    covey::core::test::has_stable_replies(bytes, size_t{data[0]} + 1));
  return 0;
}
