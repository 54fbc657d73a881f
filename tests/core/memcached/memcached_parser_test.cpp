// The three Memcached protocols on damaged and fragmented input.

#define CAF_SUITE core.memcached_parser

#include "covey/core/base/bytes.hpp"
#include "covey/tests/fuzz/memcached_input.hpp"

#include <caf/test/unit_test.hpp>

#include <random>
#include <vector>

namespace memcached_parser_test {

using namespace covey::core;
using namespace covey::core::test;

namespace {

std::string text_command(std::mt19937_64& random) {
  static const std::vector<std::string> lines{"set a 1 0 2\r\n12",
                                              "cas a 0 100 1 2 noreply\r\nx",
                                              "append a 0 0 1\r\n3",
                                              "add b 0 -1 0\r\n",
                                              "gets a b  c",
                                              "gat 5 a",
                                              "incr a 7",
                                              "decr a 99 noreply",
                                              "touch a 9",
                                              "delete a 0",
                                              "ms YQ== 1 b I C1 T5 k c\r\ny",
                                              "mg a v t N9 R8 h l Ox",
                                              "md a I T3 q",
                                              "ma a N0 J4 MD v",
                                              "mn",
                                              "flush_all 1",
                                              "set a 0 0 101\r\n"
                                                + std::string(101, 'z')};
  return lines[random() % lines.size()] + "\r\n";
}

std::string binary_command(std::mt19937_64& random) {
  constexpr uint8_t extras_sizes[] = {0, 8, 8, 8, 0, 20, 20};
  auto opcode
    = static_cast<uint8_t>(random() % 20 == 0 ? random() : random() % 7);
  uint8_t extras = opcode < 7 ? extras_sizes[opcode] : random() % 2 * 4;
  auto value = extras == 8 ? std::to_string(random() % 100) : "";
  std::string result;
  byte_writer out{result};
  out.u16(static_cast<uint16_t>(0x8000 | opcode));
  out.u16(1);
  out.u32(uint32_t{extras} << 24);
  out.u32(static_cast<uint32_t>(extras + 1 + value.size()));
  out.u32(0);
  out.u64(random() % 4 == 0 ? 1 : 0);
  return result + std::string(extras, '\0') + "a" + value;
}

} // namespace

CAF_TEST(replies do not depend on how damaged input is cut) {
  std::mt19937_64 random{1};
  for (int round = 0; round < 20'000; ++round) {
    std::string input;
    for (int i = 0; i < 10; ++i)
      input += round % 3 == 0 ? binary_command(random) : text_command(random);
    for (auto damage = random() % 4; damage > 0; --damage) {
      auto at = random() % input.size();
      if (random() % 3 == 0)
        input.erase(at, 1);
      else
        input[at] = random() % 2 == 0 ? static_cast<char>(random())
                                      : input[random() % input.size()];
    }
    if (!has_stable_replies(input, 1 + random() % 30))
      CAF_FAIL("round " << round);
  }
}

CAF_TEST(a time after January 2038 has not passed) {
  CAF_CHECK_EQUAL(
    memcached_replies("set a 0 2200000000 1\r\nx\r\nmg a t\r\n", 1, true),
    "STORED\r\nHD t2199999995\r\n");
}

} // namespace memcached_parser_test
