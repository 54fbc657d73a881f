// Signals that end a program, also when it is process 1 of a container.

#pragma once

#include <csignal>
#include <initializer_list>
#include <unistd.h>

namespace covey {

/// Does what the default action of a fatal signal does. Async-signal-safe.
[[noreturn]] inline void end_by_signal(int signal) {
  constexpr int shell_exit_base = 128;
  sigset_t only;
  sigemptyset(&only);
  sigaddset(&only, signal);
  std::signal(signal, SIG_DFL);
  pthread_sigmask(SIG_UNBLOCK, &only, nullptr);
  std::raise(signal);
  ::_exit(shell_exit_base + signal);
}

/// The kernel discards a signal for process 1 that has the default action.
inline void let_signals_end_process_one() {
  if (::getpid() == 1)
    for (int signal : {SIGINT, SIGTERM})
      std::signal(signal, end_by_signal);
}

} // namespace covey
