#include "covey/runtime/log_queue.hpp"

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <climits>
#include <condition_variable>
#include <csignal>
#include <deque>
#include <mutex>
#include <optional>
#include <poll.h>
#include <pthread.h>
#include <thread>
#include <unistd.h>
#include <utility>

namespace covey::runtime {

namespace {

class log_file {
public:
  explicit log_file(int descriptor) : descriptor_(descriptor) {}
  log_file(const log_file&) = delete;
  log_file& operator=(const log_file&) = delete;
  ~log_file() {
    if (descriptor_ > STDERR_FILENO)
      ::close(descriptor_);
  }

  /// Blocks until all is written or a write fails.
  bool write(std::string text) {
    if (is_line_open_)
      text.insert(0, 1, '\n');
    for (size_t done = 0; done < text.size();) {
      auto count = ::write(descriptor_, &text[done], text.size() - done);
      if (count > 0) {
        done += static_cast<size_t>(count);
        is_line_open_ = text[done - 1] != '\n';
      } else if (count < 0 && (errno == EAGAIN || errno == EINTR)) {
        pollfd writable{descriptor_, POLLOUT, 0};
        ::poll(&writable, 1, -1);
      } else {
        return false;
      }
    }
    return true;
  }

private:
  int descriptor_;
  /// A full disk has cut off the last line.
  bool is_line_open_ = false;
};

} // namespace

class log_queue::impl {
public:
  impl(int descriptor, notice make_notice)
    : make_notice_(std::move(make_notice)),
      file_(std::make_shared<log_file>(descriptor)) {}

  void push(std::string text, bool is_urgent) {
    lock_type lock{mutex_};
    if (bytes_ + text.size() > max_bytes + (is_urgent ? reserved_bytes : 0)) {
      ++dropped_;
      ++dropped_at_end_;
    } else {
      bytes_ += text.size();
      lines_.push_back({std::move(text), std::exchange(dropped_at_end_, 0)});
      ++pushed_;
    }
    has_work_.notify_one();
  }

  void settle() {
    constexpr int elapsed_per_waited = 50;
    lock_type lock{mutex_};
    auto now = clock::now();
    credit_ = std::min(max_credit,
                       credit_ + (now - credited_at_) / elapsed_per_waited);
    credited_at_ = now;
    if (is_behind_)
      return;
    auto is_written = [this, last = pushed_] {
      return finished_ >= last;
    };
    if (!has_progress_.wait_until(lock, now + credit_, is_written))
      is_behind_ = true;
    credit_ -= clock::now() - now;
  }

  void drain() {
    constexpr size_t kept_lines = 16;
    constexpr std::chrono::seconds patience{2};
    lock_type lock{mutex_};
    auto is_idle = [this] {
      return lines_.empty() && !writing_since_
             && (dropped_at_end_ == 0 || is_failing_);
    };
    auto end = writing_since_.value_or(clock::now()) + patience;
    if (has_progress_.wait_until(lock, end, is_idle))
      return;
    while (lines_.size() > kept_lines) {
      auto line = pop();
      ++finished_;
      lose(1, line.dropped_before);
    }
    if (!writing_since_ || clock::now() < *writing_since_ + patience)
      has_progress_.wait_for(lock, patience / 2, is_idle);
  }

  void redirect(int descriptor) {
    auto next = std::make_shared<log_file>(descriptor);
    lock_type lock{mutex_};
    file_.swap(next);
  }

  uint64_t dropped() {
    lock_type lock{mutex_};
    return dropped_;
  }

  void close() {
    lock_type lock{mutex_};
    is_closed_ = true;
    has_work_.notify_one();
  }

  void run() {
    // A failed write leaves a notice to write, which must not be retried at
    // once.
    constexpr std::chrono::seconds retry_pause{1};
    lock_type lock{mutex_};
    for (;; write_batch(lock)) {
      if (is_failing_)
        has_work_.wait_for(lock, retry_pause, [this] {
          return !lines_.empty() || is_closed_;
        });
      has_work_.wait(lock, [this] {
        return !lines_.empty() || dropped_at_end_ != 0 || is_closed_;
      });
      if (lines_.empty() && is_closed_)
        return;
    }
  }

private:
  using clock = std::chrono::steady_clock;
  using lock_type = std::unique_lock<std::mutex>;

  static constexpr clock::duration max_credit = std::chrono::milliseconds{100};

  struct queued_line {
    std::string text;
    /// The lines that are missing directly before this one.
    uint64_t dropped_before = 0;
  };

  queued_line pop() {
    auto result = std::move(lines_.front());
    lines_.pop_front();
    bytes_ -= result.text.size();
    return result;
  }

  /// The count of the missing lines that precede everything in the queue.
  uint64_t& first_gap() {
    return lines_.empty() ? dropped_at_end_ : lines_.front().dropped_before;
  }

  /// `unreported` lines were counted earlier, but their notice is lost too.
  void lose(uint64_t lines, uint64_t unreported) {
    dropped_ += lines;
    first_gap() += lines + unreported;
  }

  /// Writes the first gap's notice, or else the lines up to the next gap. A
  /// pipe never mixes PIPE_BUF bytes with those of the other log.
  void write_batch(lock_type& lock) {
    auto gap = std::exchange(first_gap(), 0);
    std::string text;
    uint64_t count = 0;
    for (; gap == 0 && !lines_.empty() && first_gap() == 0; ++count) {
      if (count != 0 && text.size() + lines_.front().text.size() > PIPE_BUF)
        break;
      text += pop().text;
    }
    auto file = file_;
    writing_since_ = clock::now();
    lock.unlock();
    auto is_written
      = file->write(gap != 0 ? make_notice_(gap) : std::move(text));
    file.reset();
    lock.lock();
    writing_since_.reset();
    // If the notice fails, the next line goes too, so that the queue advances.
    if (!is_written && gap != 0 && !lines_.empty()) {
      gap += pop().dropped_before;
      ++count;
    }
    if (!is_written)
      lose(count, gap);
    finished_ += count;
    is_behind_ = is_behind_ && !lines_.empty();
    is_failing_ = !is_written;
    has_progress_.notify_all();
  }

  const notice make_notice_;
  std::mutex mutex_;
  std::condition_variable has_work_;
  std::condition_variable has_progress_;
  std::shared_ptr<log_file> file_;
  std::deque<queued_line> lines_;
  size_t bytes_ = 0;
  /// The lines that are missing after the last one in the queue.
  uint64_t dropped_at_end_ = 0;
  uint64_t dropped_ = 0;
  /// The lines that have entered the queue, and those written or lost since.
  uint64_t pushed_ = 0;
  uint64_t finished_ = 0;
  std::optional<clock::time_point> writing_since_;
  /// How long `settle` may wait. Negative after several callers have waited.
  clock::duration credit_ = max_credit;
  clock::time_point credited_at_ = clock::now();
  /// `settle` has timed out, and the queue has not been empty since.
  bool is_behind_ = false;
  /// The last write has failed.
  bool is_failing_ = false;
  bool is_closed_ = false;
};

log_queue::log_queue(int descriptor, notice make_notice)
  : impl_(std::make_shared<impl>(descriptor, std::move(make_notice))) {
  // The thread inherits the mask: it must take no signal from the main thread,
  // and SIGPIPE must only fail its write.
  sigset_t all;
  sigset_t before;
  sigfillset(&all);
  ::pthread_sigmask(SIG_BLOCK, &all, &before);
  std::thread{[queue = impl_] {
    ::pthread_setname_np(::pthread_self(), "log");
    queue->run();
  }}.detach();
  ::pthread_sigmask(SIG_SETMASK, &before, nullptr);
}

log_queue::~log_queue() {
  impl_->close();
}

void log_queue::push(std::string line, bool is_urgent) {
  impl_->push(std::move(line), is_urgent);
}

void log_queue::settle() {
  impl_->settle();
}

void log_queue::drain() {
  impl_->drain();
}

void log_queue::redirect(int descriptor) {
  impl_->redirect(descriptor);
}

uint64_t log_queue::dropped() const {
  return impl_->dropped();
}

} // namespace covey::runtime
