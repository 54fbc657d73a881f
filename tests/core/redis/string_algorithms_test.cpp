// The format of HyperLogLog values, and the limit of LCS.

#define CAF_SUITE core.string_algorithms

#include "covey/core/redis/common_subsequence.hpp"
#include "covey/core/redis/hyperloglog.hpp"

#include <caf/test/unit_test.hpp>

namespace string_algorithms_test {

using namespace covey::core;
using namespace std::string_literals;

namespace {

const auto sparse_header = "HYLL\1\0\0\0\0\0\0\0\0\0\0\x80"s;

hyperloglog sketch_of(int size) {
  hyperloglog result;
  for (int i = 0; i < size; ++i)
    result.add(hyperloglog::update_for(std::to_string(i)));
  return result;
}

} // namespace

CAF_TEST(a small sketch has the bytes that Redis stores) {
  CAF_CHECK(sketch_of(0).encode() == sparse_header + "\x7f\xff");
  CAF_CHECK(sketch_of(3).encode()
            == sparse_header + "\x5d\x66\x80\x56\x40\x8c\x48\x60\x8c\x43\xf3"s);
}

CAF_TEST(a sketch is sparse up to 3000 bytes and survives either encoding) {
  CAF_CHECK_LESS(sketch_of(1000).encode().size(), 3000u);
  CAF_CHECK_EQUAL(sketch_of(3000).encode().size(), 12304u);
  for (auto size : {1000, 3000}) {
    auto value = sketch_of(size).encode();
    hyperloglog copy;
    CAF_REQUIRE(hyperloglog::has_header(value, value.size())
                && copy.merge(value));
    CAF_CHECK(copy.encode() == value);
  }
}

CAF_TEST(sparse registers must add up exactly) {
  for (const auto* opcodes : {"", "\x7f", "\x7f\xfe", "\x7f\xfe\x83"})
    CAF_CHECK(!hyperloglog{}.merge(sparse_header + opcodes));
}

CAF_TEST(saturated registers give the largest count) {
  auto value
    = sketch_of(3000).encode().substr(0, 16) + std::string(12288, '\xff');
  hyperloglog sketch;
  CAF_REQUIRE(sketch.merge(value));
  CAF_CHECK_EQUAL(sketch.count(), INT64_MAX);
}

CAF_TEST(LCS takes strings up to the limit of Redis) {
  std::string text(11'584, 'a');
  CAF_CHECK(longest_common_subsequence(text, text).has_value());
  text += 'a';
  CAF_CHECK(!longest_common_subsequence(text, text));
}

} // namespace string_algorithms_test
