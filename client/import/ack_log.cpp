#include "covey/client/import/ack_log.hpp"

#include "covey/core/base/base64.hpp"

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <cinttypes>
#include <cstring>
#include <fcntl.h>
#include <fstream>
#include <iterator>
#include <sys/stat.h>
#include <unistd.h>

namespace covey::client {

namespace {

constexpr size_t mark_digits = 16;
/// Its line.
constexpr size_t mark_line = mark_digits + 1;
constexpr size_t mark_bytes = sizeof(uint64_t);
/// Of lines that have none, as earlier versions wrote them: any record.
constexpr uint64_t no_mark = 0;

/// Programs read the log as one key a line: the marks are beside it.
std::string marks_of(const std::string& path) {
  return path + ".marks";
}

uint64_t next_mark(std::istream& marks) {
  std::string line;
  uint64_t result = no_mark;
  if (std::getline(marks, line) && line.size() == mark_digits)
    std::from_chars(line.data(), line.data() + line.size(), result, 16);
  return result;
}

} // namespace

bool acked_records::load(const std::string& path, std::string& why) {
  std::ifstream in{path};
  if (!in) {
    why = "cannot open '" + path + "': " + std::strerror(errno);
    return false;
  }
  std::ifstream marks{marks_of(path)};
  std::string line;
  for (size_t number = 1; std::getline(in, line); ++number) {
    if (in.eof())
      break;
    auto key = core::base64_decode(line);
    if (!key) {
      why = "line " + std::to_string(number) + " of '" + path
            + "' is not a base64 key: expected a file written by --ack-log";
      return false;
    }
    auto mark = next_mark(marks);
    char bytes[mark_bytes];
    std::memcpy(bytes, &mark, mark_bytes);
    marks_[std::move(*key)].append(bytes, mark_bytes);
  }
  return true;
}

bool acked_records::take(const std::string& key, uint64_t mark) {
  auto found = marks_.find(key);
  if (found == marks_.end())
    return false;
  auto& marks = found->second;
  for (size_t i = 0; i < marks.size(); i += mark_bytes) {
    uint64_t known = 0;
    std::memcpy(&known, marks.data() + i, mark_bytes);
    if (known == mark || known == no_mark) {
      marks.erase(0, i + mark_bytes);
      return true;
    }
  }
  marks_.erase(found);
  return false;
}

namespace {

// Cuts a regular file after its last line end.
bool cut_last_line(int fd) {
  struct stat info {};
  if (::fstat(fd, &info) != 0)
    return false;
  if (!S_ISREG(info.st_mode))
    return true;
  char buffer[4096];
  auto end = info.st_size;
  while (end > 0) {
    auto size = std::min<off_t>(end, sizeof(buffer));
    if (::pread(fd, buffer, static_cast<size_t>(size), end - size) != size)
      return false;
    for (auto i = size; i > 0; --i)
      if (buffer[i - 1] == '\n')
        return ::ftruncate(fd, end - size + i) == 0;
    end -= size;
  }
  return ::ftruncate(fd, 0) == 0;
}

/// Has as many marks as the log has lines: a process that died may have written
/// more of one than of the other.
bool fit_marks(int fd, const std::string& log) {
  std::ifstream in{log};
  auto lines = std::count(std::istreambuf_iterator<char>{in}, {}, '\n');
  struct stat info {};
  auto wanted = static_cast<off_t>(lines * static_cast<ptrdiff_t>(mark_line));
  if (::fstat(fd, &info) != 0)
    return false;
  if (info.st_size >= wanted)
    return ::ftruncate(fd, wanted) == 0;
  std::string line(mark_digits, '0');
  line += '\n';
  auto size = info.st_size / static_cast<off_t>(mark_line)
              * static_cast<off_t>(mark_line);
  if (::ftruncate(fd, size) != 0)
    return false;
  for (; size < wanted; size += static_cast<off_t>(mark_line))
    if (::write(fd, line.data(), line.size())
        != static_cast<ssize_t>(line.size()))
      return false;
  return true;
}

int open_log(const std::string& path) {
  return ::open(path.c_str(), O_RDWR | O_CREAT | O_APPEND | O_CLOEXEC, 0666);
}

} // namespace

bool ack_log::open(const std::string& path, std::string& why) {
  auto refuse = [&](const std::string& name) {
    why = "cannot open '" + name + "': " + std::strerror(errno);
    return false;
  };
  auto fd = open_log(path);
  if (fd < 0)
    return refuse(path);
  file_.reset(::fdopen(fd, "a"));
  if (!cut_last_line(fd))
    return refuse(path);
  struct stat info {};
  if (::fstat(fd, &info) != 0 || !S_ISREG(info.st_mode))
    return true;
  auto marks = open_log(marks_of(path));
  if (marks < 0)
    return refuse(marks_of(path));
  marks_.reset(::fdopen(marks, "a"));
  return fit_marks(marks, path) || refuse(marks_of(path));
}

bool ack_log::append(std::string_view key, std::optional<uint64_t> mark) {
  if (marks_
      && std::fprintf(marks_.get(), "%016" PRIx64 "\n", mark.value_or(no_mark))
           < 0)
    return false;
  auto line = core::base64_encode(key) + '\n';
  return std::fwrite(line.data(), 1, line.size(), file_.get()) == line.size();
}

bool ack_log::flush() {
  // The marks first: a key without one stands for any record.
  auto marked
    = !marks_
      || (std::fflush(marks_.get()) == 0 && std::ferror(marks_.get()) == 0);
  return marked && std::fflush(file_.get()) == 0
         && std::ferror(file_.get()) == 0;
}

} // namespace covey::client
