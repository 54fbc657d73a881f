// Bursts between data centres are packed, and come out as they were.

#define CAF_SUITE actors.packed_burst

#include "covey/actors/cluster/packed_burst.hpp"
#include "covey/messages/burst.hpp"

#include <caf/test/unit_test.hpp>

#include <random>

namespace packed_burst_test {

using namespace covey;

namespace {

std::string burst_of(const std::string& value) {
  std::string result;
  for (int i = 0; i < 20; ++i)
    append_frame(result, frame_kind::replica_request, std::string_view{value});
  return result;
}

} // namespace

CAF_TEST(a burst comes out as it was and smaller in between) {
  auto plain = burst_of(std::string(200, 'v') + "end");
  auto packed = plain;
  pack(packed);
  CAF_CHECK(!is_packed(plain));
  CAF_REQUIRE(is_packed(packed));
  CAF_CHECK(packed.size() < plain.size() / 4);
  CAF_CHECK(unpack(packed) == plain);
}

CAF_TEST(what would not become smaller is left alone) {
  std::mt19937_64 random{5};
  std::string value;
  for (int i = 0; i < 30'000; ++i)
    value += static_cast<char>(random());
  for (auto plain : {std::string{}, std::string{"short"}, value}) {
    auto packed = plain;
    pack(packed);
    CAF_CHECK(packed == plain);
  }
}

CAF_TEST(damaged bursts are refused) {
  auto packed = burst_of(std::string(200, 'v'));
  pack(packed);
  for (size_t i = 0; i < packed.size(); ++i)
    CAF_CHECK(!unpack(packed.substr(0, i)));
  // That it would be larger than any burst.
  std::string huge{"\x28\xb5\x2f\xfd\xe0\0\0\0\0\1\0\0\0", 13};
  std::string burst;
  append_frame(burst, frame_kind::packed, std::string_view{huge});
  CAF_CHECK(!unpack(burst));
}

} // namespace packed_burst_test
