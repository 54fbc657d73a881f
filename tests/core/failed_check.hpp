// Observes a COVEY_CHECK that fails.

#pragma once

#include <array>
#include <csignal>
#include <cstdlib>
#include <string>
#include <sys/wait.h>
#include <unistd.h>

namespace covey::core::test {

/// Runs `f` in a child process. True if a check fails there whose expression
/// contains `text`. `f` must not wait for another thread.
template <class F>
bool fails_check(const std::string& text, F f) {
  constexpr int aborted = 99;
  std::array<int, 2> ends{};
  if (::pipe(ends.data()) != 0)
    return false;
  auto child = ::fork();
  if (child == 0) {
    ::dup2(ends[1], STDERR_FILENO);
    // Leaves no core file.
    std::signal(SIGABRT, [](int) {
      std::_Exit(aborted);
    });
    try {
      f();
    } catch (...) {
      std::_Exit(1);
    }
    std::_Exit(0);
  }
  ::close(ends[1]);
  std::string output;
  for (char c = 0; ::read(ends[0], &c, 1) == 1;)
    output += c;
  ::close(ends[0]);
  int status = 0;
  return child > 0 && ::waitpid(child, &status, 0) == child && WIFEXITED(status)
         && WEXITSTATUS(status) == aborted
         && output.find(text) != std::string::npos;
}

} // namespace covey::core::test
