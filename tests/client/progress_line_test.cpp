#define CAF_SUITE client.progress_line

#include "covey/client/common/progress_line.hpp"

#include <caf/test/unit_test.hpp>

#include <array>
#include <pty.h>
#include <unistd.h>

namespace progress_line_test {

namespace {

/// Shows two steps and a notice with stderr set to `writer`, and returns what
/// arrives at `reader`. Closes both.
std::string output_through(int reader, int writer) {
  auto usual = ::dup(STDERR_FILENO);
  ::dup2(writer, STDERR_FILENO);
  {
    covey::client::progress_line progress;
    progress.show("one");
    covey::client::print_above_progress("notice");
    progress.show("two");
  }
  ::dup2(usual, STDERR_FILENO);
  ::close(usual);
  ::close(writer);
  std::string result;
  for (char c = 0; ::read(reader, &c, 1) == 1;)
    result += c;
  ::close(reader);
  return result;
}

} // namespace

CAF_TEST(a log gets whole lines and no control characters) {
  std::array<int, 2> ends{};
  CAF_REQUIRE(::pipe(ends.data()) == 0);
  CAF_CHECK_EQUAL(output_through(ends[0], ends[1]), "one\nnotice\ntwo\n");
}

CAF_TEST(a terminal keeps only the notices) {
  int reader = -1;
  int writer = -1;
  CAF_REQUIRE(::openpty(&reader, &writer, nullptr, nullptr, nullptr) == 0);
  CAF_CHECK_EQUAL(output_through(reader, writer),
                  "\r\033[Kone\r\033[Knotice\r\n\r\033[Ktwo\r\033[K");
}

} // namespace progress_line_test
