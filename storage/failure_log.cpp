#include "covey/storage/failure_log.hpp"

#include "covey/storage/file_system.hpp"

#include <algorithm>
#include <cerrno>
#include <fcntl.h>
#include <optional>
#include <sstream>
#include <unistd.h>
#include <utility>

namespace covey::storage {

namespace {

struct failed_read {
  std::string file;
  uint64_t size = 0;
  uint64_t offset = 0;
};

/// WiredTiger names the bytes only in its message: "PATH: handle-read: pread:
/// failed to read SIZE bytes at offset OFFSET".
std::optional<failed_read> parse_failed_read(const std::string& text) {
  constexpr std::string_view marker = ": handle-read: pread: failed to read ";
  auto end = text.find(marker);
  if (end == std::string::npos)
    return std::nullopt;
  auto begin = text.find_last_of("/ ", end) + 1;
  failed_read result{text.substr(begin, end - begin)};
  std::istringstream in{text.substr(end + marker.size())};
  std::string word;
  if (!(in >> result.size >> word >> word >> word >> result.offset))
    return std::nullopt;
  return result;
}

/// Like an errno value: the file ends before the bytes do.
constexpr int file_too_short = -1;

/// Returns 0, `file_too_short` or an errno value.
int repeat_read(const std::string& directory, failed_read x) {
  int file = ::open((directory + "/" + x.file).c_str(), O_RDONLY | O_CLOEXEC);
  if (file < 0)
    return errno;
  std::string buffer(std::min<uint64_t>(x.size, 1 << 20), '\0');
  int result = 0;
  while (x.size > 0 && result == 0) {
    auto n = ::pread(file, buffer.data(), std::min(x.size, buffer.size()),
                     static_cast<off_t>(x.offset));
    if (n <= 0) {
      result = n == 0 ? file_too_short : errno;
    } else {
      x.size -= static_cast<uint64_t>(n);
      x.offset += static_cast<uint64_t>(n);
    }
  }
  ::close(file);
  return result;
}

} // namespace

failure_log::failure_log(std::string directory,
                         std::function<uint64_t()> now_ms)
  : directory_(std::move(directory)), now_ms_(std::move(now_ms)) {
  failure ignored;
  std::istringstream in{read_file(path(), ignored).value_or("")};
  if (!(in >> streak_.errors >> streak_.last_ms >> code_ >> std::ws)
      || !std::getline(in, text_))
    streak_ = {};
}

void failure_log::note(int code, const std::string& text) {
  std::lock_guard<std::mutex> lock{mutex_};
  if (!streak_.add(now_ms_()))
    return;
  code_ = code;
  text_ = text.substr(0, text.find('\n'));
  has_saved_error_ = save();
}

void failure_log::retry_read() {
  std::unique_lock<std::mutex> lock{mutex_};
  auto code = code_;
  auto text = text_;
  lock.unlock();
  auto read = parse_failed_read(text);
  if (!read)
    return;
  int result = repeat_read(directory_, *read);
  // After an I/O error, the engine may have shortened or removed the file.
  if (is_io_error(result) || (result == file_too_short && !is_io_error(code)))
    return note(code, text);
  lock.lock();
  if ((result == 0 || result == file_too_short || result == ENOENT)
      && text_ == text) {
    streak_ = {};
    text_.clear();
    ::unlink(path().c_str());
  }
}

void failure_log::relent() {
  std::lock_guard<std::mutex> lock{mutex_};
  if (streak_.relent(now_ms_()))
    save();
}

bool failure_log::is_failing() const {
  return is_unwritable_ || streak().is_failing(now_ms_());
}

core::failure_streak failure_log::streak() const {
  std::lock_guard<std::mutex> lock{mutex_};
  return streak_;
}

std::string failure_log::last_error() const {
  std::lock_guard<std::mutex> lock{mutex_};
  return text_;
}

bool failure_log::take_saved_error() {
  std::lock_guard<std::mutex> lock{mutex_};
  return std::exchange(has_saved_error_, false);
}

std::string failure_log::path() const {
  return directory_ + "/" + failing_file;
}

bool failure_log::save() const {
  failure ignored;
  return replace_file(path(),
                      std::to_string(streak_.errors) + ' '
                        + std::to_string(streak_.last_ms) + ' '
                        + std::to_string(code_) + ' ' + text_ + '\n',
                      ignored);
}

} // namespace covey::storage
