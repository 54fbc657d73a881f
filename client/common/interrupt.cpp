#include "covey/client/common/interrupt.hpp"

#include "covey/messages/fatal_signals.hpp"

#include <csignal>
#include <initializer_list>

namespace covey::client {

namespace {

volatile std::sig_atomic_t noted = 0;

void note_interrupt(int signal) {
  noted = 1;
  std::signal(signal, end_by_signal);
}

} // namespace

void catch_interrupt() {
  struct sigaction action {};
  action.sa_handler = note_interrupt;
  for (int signal : {SIGINT, SIGTERM, SIGHUP})
    ::sigaction(signal, &action, nullptr);
}

bool was_interrupted() {
  return noted != 0;
}

} // namespace covey::client
