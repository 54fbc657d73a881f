// Ranges of a shared buffer.

#define CAF_SUITE core.shared_bytes

#include "covey/core/base/shared_bytes.hpp"

#include <caf/test/unit_test.hpp>

namespace shared_bytes_test {

using covey::core::shared_bytes;

CAF_TEST(a slice shares the buffer and keeps it alive) {
  shared_bytes batch{std::string(100, 'x') + "tail"};
  auto part = batch.view().substr(100);
  auto slice = batch.slice(part);
  batch = {};
  CAF_CHECK(slice.view().data() == part.data());
  CAF_CHECK_EQUAL(slice.str(), "tail");
  CAF_CHECK(batch.empty());
}

} // namespace shared_bytes_test
