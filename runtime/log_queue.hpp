// A bounded queue of log lines, and the thread that writes them.

#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

namespace covey::runtime {

/// Thread-safe. No caller writes to the file, so a full pipe or a hanging disk
/// stops only the queue's own thread. A line that does not fit into the queue,
/// or whose write fails, is dropped and counted, and a notice takes its place
/// once the file accepts lines again.
class log_queue {
public:
  static constexpr size_t max_bytes = 4 << 20;
  /// Further room that only urgent lines may use.
  static constexpr size_t reserved_bytes = 64 << 10;

  /// Makes the line that reports so many dropped ones. Runs on the queue's
  /// thread.
  using notice = std::function<std::string(uint64_t dropped)>;

  /// Takes over the descriptor, unless it is stdout or stderr. Throws
  /// std::system_error if the thread cannot start.
  log_queue(int descriptor, notice make_notice);
  /// Does not wait: the thread ends once it has written the rest.
  ~log_queue();
  log_queue(const log_queue&) = delete;
  log_queue& operator=(const log_queue&) = delete;

  /// `line` ends with a newline. Never waits.
  void push(std::string line, bool is_urgent = false);

  /// Normally returns when the queued lines are written, so that a crash right
  /// afterwards does not lose them. Callers wait for at most 100 ms at once and
  /// 2% of the time, and not at all while the file is behind.
  void settle();

  /// For a process that ends. Waits two seconds for all lines. Then it drops
  /// all but the last few, which say why the process ends, and waits one more.
  /// It does not wait for a write that has been blocked for two seconds.
  void drain();

  /// Later writes go to this descriptor, which is taken over like the first.
  void redirect(int descriptor);

  /// Since the queue was created.
  uint64_t dropped() const;

private:
  class impl;
  /// The thread shares it, because a blocked thread cannot be joined.
  std::shared_ptr<impl> impl_;
};

} // namespace covey::runtime
