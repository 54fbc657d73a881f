#define CAF_SUITE core.frame_pieces

#include "covey/core/flow/frame_pieces.hpp"

#include <caf/test/unit_test.hpp>

#include <random>

namespace frame_pieces_test {

using namespace covey::core;

namespace {

constexpr size_t piece_size = 100;

std::string encoded(const frame_piece& x) {
  return encode_piece_header(x) + x.bytes.str();
}

struct fixture {
  frame_piece pop() {
    return queue.pop(piece_size, piece_size);
  }
  /// The streams of the next pieces, as digits.
  std::string turns(size_t count) {
    std::string result;
    while (result.size() < count && !queue.empty())
      result += std::to_string(pop().stream);
    return result;
  }
  bool begins(uint64_t stream, uint64_t frame_bytes) {
    return assembler.add(encoded({stream, 1, frame_bytes, 0, "x"})).has_value();
  }

  piece_queue queue{100'000};
  piece_assembler assembler;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(frame_pieces_tests, fixture)

CAF_TEST(the frames of each stream arrive whole and in order) {
  std::mt19937_64 random{1};
  std::map<uint64_t, std::vector<std::string>> sent;
  std::map<uint64_t, std::vector<std::string>> received;
  for (int step = 0; step < 1'000 || !queue.empty(); ++step) {
    if (step < 1'000) {
      auto stream = 1 + random() % 40;
      auto frame = std::to_string(step);
      while (random() % 100 != 0)
        frame += static_cast<char>(random());
      sent[stream].push_back(frame);
      queue.push(stream, static_cast<uint8_t>(stream), frame);
    }
    auto limit = 1 + random() % 80;
    auto x = queue.pop(limit, 1 + random() % limit);
    CAF_REQUIRE_LESS_OR_EQUAL(x.bytes.size(), limit);
    auto frame = x.is_whole() ? x : assembler.add(encoded(x));
    CAF_REQUIRE(frame && frame->kind == frame->stream);
    if (frame->is_whole())
      received[frame->stream].push_back(frame->bytes.str());
  }
  CAF_CHECK(sent == received);
}

CAF_TEST(streams take turns of equal size) {
  queue.push(1, 0, std::string(4 * piece_size, 'x'));
  queue.push(2, 0, std::string(2 * piece_size, 'x'));
  for (int i = 0; i < 6; ++i)
    queue.push(3, 0, std::string(piece_size / 4, 'x'));
  CAF_CHECK_EQUAL(turns(20), "123333123311");
  CAF_CHECK(!queue.has(1));
}

CAF_TEST(a third large frame waits and holds up no smaller one) {
  shared_bytes large{std::string(partial_frames::large_bytes + 1, 'x')};
  for (uint64_t stream : {1, 2, 3})
    queue.push(stream, 0, large);
  queue.push(4, 0, std::string(2 * piece_size, 'x'));
  CAF_CHECK_EQUAL(turns(8), "12412412");
  CAF_CHECK(queue.pop(large.size(), piece_size).stream == 3);
}

CAF_TEST(a waiting frame begins before the next frame of a busy stream) {
  auto last = partial_frames::max_frames + 1;
  for (uint64_t stream = 1; stream <= last; ++stream)
    for (int i = 0; i < 2; ++i)
      queue.push(stream, 0, std::string(piece_size + 1, 'x'));
  for (uint64_t stream = 1; stream < last; ++stream)
    CAF_CHECK_EQUAL(pop().stream, stream);
  CAF_CHECK(pop().is_last());
  CAF_CHECK_EQUAL(pop().stream, last);
}

CAF_TEST(one frame above the limit leaves room for others) {
  queue.push(1, 0, std::string(500'000, 'x'));
  CAF_CHECK(queue.admits(50'000));
  queue.push(2, 0, std::string(50'000, 'x'));
  CAF_CHECK(!queue.admits(small_frame_bytes + 1));
  size_t small_frames = 0;
  for (; queue.admits(1'000); ++small_frames)
    queue.push(2, 0, std::string(1'000, 'x'));
  CAF_CHECK_EQUAL(small_frames, 100U);
  while (!queue.empty())
    queue.pop(50'000, 50'000);
  CAF_CHECK(queue.admits(500'000));
  CAF_CHECK(!queue.admits(partial_frames::max_frame_bytes + 1));
}

CAF_TEST(the receiver limits the number and size of partial frames) {
  CAF_CHECK(!begins(1, partial_frames::max_frame_bytes + 1));
  for (uint64_t stream : {1, 2, 3})
    CAF_CHECK_EQUAL(begins(stream, partial_frames::large_bytes + 1),
                    stream < 3);
  for (uint64_t stream = 3; stream <= partial_frames::max_frames; ++stream)
    CAF_CHECK(begins(stream, 2));
  CAF_CHECK(!begins(99, 2));
  CAF_CHECK(begins(urgent_stream, 2));
  CAF_CHECK(assembler.add(encoded({3, 1, 2, 1, "y"}))->bytes.view() == "xy");
  CAF_CHECK(begins(99, 2));
}

CAF_TEST(a piece that does not continue its frame is refused) {
  CAF_REQUIRE(begins(1, 4));
  for (const auto& x : std::vector<frame_piece>{{1, 1, 4, 0, "x"},
                                                {1, 1, 4, 2, "x"},
                                                {1, 1, 5, 1, "x"},
                                                {1, 1, 4, 1, "long"},
                                                {1, 1, 4, 1, {}},
                                                {2, 1, 4, 1, "x"}})
    CAF_CHECK(!assembler.add(encoded(x)));
  CAF_CHECK(!assembler.add("\x01\x01"));
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace frame_pieces_test
