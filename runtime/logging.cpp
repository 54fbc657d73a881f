#include "covey/runtime/logging.hpp"

#include "covey/core/base/utc_text.hpp"

#include <spdlog/details/os.h>
#include <spdlog/pattern_formatter.h>
#include <spdlog/sinks/sink.h>
#include <spdlog/spdlog.h>

#include <atomic>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <fcntl.h>
#include <filesystem>
#include <memory>
#include <mutex>
#include <nlohmann/json.hpp>
#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>
#include <utility>

namespace covey::runtime {

namespace {

spdlog::level::level_enum to_spdlog(log_level x) {
  switch (x) {
    case log_level::trace:
      return spdlog::level::trace;
    case log_level::debug:
      return spdlog::level::debug;
    case log_level::info:
      return spdlog::level::info;
    case log_level::warn:
      return spdlog::level::warn;
    case log_level::error:
      return spdlog::level::err;
    case log_level::off:
      return spdlog::level::off;
  }
  return spdlog::level::info;
}

constexpr const char* pattern = "%Y-%m-%dT%H:%M:%S.%e%z %^%l%$ %v";

class json_formatter final : public spdlog::formatter {
public:
  void format(const spdlog::details::log_msg& x,
              spdlog::memory_buf_t& out) override {
    json_line line{static_cast<uint64_t>(x.time.time_since_epoch()
                                         / std::chrono::microseconds{1})};
    auto level = spdlog::level::to_string_view(x.level);
    line.add("level", std::string{level.data(), level.size()});
    line.add("message", std::string{x.payload.data(), x.payload.size()});
    auto text = line.text() + '\n';
    out.append(text.data(), text.data() + text.size());
  }
  std::unique_ptr<formatter> clone() const override {
    return std::make_unique<json_formatter>();
  }
};

std::unique_ptr<spdlog::formatter> formatter_for(log_format format) {
  if (format == log_format::json)
    return std::make_unique<json_formatter>();
  return std::make_unique<spdlog::pattern_formatter>(pattern);
}

std::string formatted_line(spdlog::formatter& formatter,
                           const spdlog::details::log_msg& x) {
  spdlog::memory_buf_t text;
  formatter.format(x, text);
  return {text.data(), text.size()};
}

const char* terminal_colour(spdlog::level::level_enum level) {
  if (level >= spdlog::level::err)
    return "\033[31m\033[1m";
  if (level == spdlog::level::warn)
    return "\033[33m\033[1m";
  return level == spdlog::level::info ? "\033[32m" : "\033[36m";
}

class queue_sink final : public spdlog::sinks::sink {
public:
  queue_sink(std::shared_ptr<log_queue> queue, log_format format,
             bool has_colours)
    : queue_(std::move(queue)), formatter_(formatter_for(format)),
      has_colours_(has_colours) {}

  void log(const spdlog::details::log_msg& x) override {
    std::lock_guard<std::mutex> guard{mutex_};
    auto line = formatted_line(*formatter_, x);
    if (has_colours_ && x.color_range_start < x.color_range_end)
      line.insert(x.color_range_end, "\033[m")
        .insert(x.color_range_start, terminal_colour(x.level));
    queue_->push(std::move(line), x.level >= spdlog::level::err);
  }
  void flush() override {
    queue_->settle();
  }
  /// log.format alone decides the format.
  void set_pattern(const std::string&) override {}
  void set_formatter(std::unique_ptr<spdlog::formatter>) override {}

private:
  std::shared_ptr<log_queue> queue_;
  /// Guards the formatter, which caches the time.
  std::mutex mutex_;
  std::unique_ptr<spdlog::formatter> formatter_;
  bool has_colours_;
};

/// Where the lines of one log go.
struct destination {
  /// Empty for `standard_stream`.
  std::string file;
  int standard_stream = STDERR_FILENO;
  /// Of a new file. The process's umask suits only the store's files.
  mode_t mode = 0;
  /// Null if the log is off.
  std::shared_ptr<log_queue> queue{};

  /// Returns the descriptor, or -1 and errno. Does not wait for a FIFO's
  /// reader.
  int open() const {
    if (file.empty())
      return standard_stream;
    std::error_code ignored;
    auto is_new = !std::filesystem::exists(file, ignored);
    std::filesystem::create_directories(
      std::filesystem::path{file}.parent_path(), ignored);
    constexpr int flags = O_APPEND | O_CREAT | O_CLOEXEC | O_NONBLOCK;
    auto result = ::open(file.c_str(), O_WRONLY | flags, mode);
    if (result < 0 && errno == ENXIO)
      result = ::open(file.c_str(), O_RDWR | flags, mode);
    if (result >= 0 && is_new)
      ::fchmod(result, mode);
    return result;
  }

  uint64_t dropped() const {
    return queue ? queue->dropped() : 0;
  }
};
destination ordinary_destination;
destination audit_destination;

mode_t mode_of_new_files() {
  auto mask = ::umask(0);
  ::umask(mask);
  // Lines can name keys and users. The group may be that of a log collector.
  return 0640 & ~mask;
}

/// Returns an error, or else replaces `current`.
std::string start_destination(const char* setting, destination next,
                              log_queue::notice make_notice,
                              destination& current) {
  auto label = setting + (" = \"" + next.file) + "\" ";
  if (std::error_code ignored;
      std::filesystem::is_directory(next.file, ignored))
    return label + "is a directory: specify a file";
  auto descriptor = next.open();
  if (descriptor < 0)
    return label + "cannot be written: " + std::strerror(errno);
  next.queue = std::make_shared<log_queue>(descriptor, std::move(make_notice));
  current = std::move(next);
  return {};
}

void reopen_destination(const char* name, const destination& x) {
  if (x.file.empty())
    return;
  auto descriptor = x.open();
  if (descriptor < 0) {
    spdlog::error(
      "node: cannot reopen the {} file; still writing to the old file: {}",
      name, std::strerror(errno));
    return;
  }
  x.queue->redirect(descriptor);
  spdlog::info("node: reopened the {} file", name);
}

/// Returns whether there was anything to warn of.
bool warn_of_audit_losses() {
  static std::atomic<uint64_t> reported{0};
  auto dropped = audit_destination.dropped();
  auto before = reported.exchange(dropped);
  if (dropped > before)
    spdlog::warn("node: dropped {} lines of the audit log; check its disk or "
                 "the program that reads it",
                 dropped - before);
  return dropped > before;
}

} // namespace

json_line::json_line(uint64_t date_us)
  : text_(fmt::format(
    R"({{"time":"{}.{:03}Z")",
    core::utc_text(static_cast<std::time_t>(date_us / 1'000'000), "%FT%T"),
    date_us / 1000 % 1000)) {}

void json_line::add(const char* name, const std::string& value) {
  text_
    += fmt::format(R"(,"{}":{})", name,
                   nlohmann::json(value).dump(
                     -1, ' ', true, nlohmann::json::error_handler_t::replace));
}

void json_line::add(const char* name, uint64_t value) {
  text_ += fmt::format(R"(,"{}":{})", name, value);
}

std::string start_logging(log_level level, const std::string& file,
                          log_format format) {
  auto make_notice = [format](uint64_t dropped) {
    auto text
      = fmt::format("node: dropped {} lines of this log here; check its "
                    "disk or the program that reads it",
                    dropped);
    return formatted_line(*formatter_for(format),
                          {"covey", spdlog::level::warn, text});
  };
  auto error
    = start_destination("log.file", {file, STDERR_FILENO, mode_of_new_files()},
                        make_notice, ordinary_destination);
  if (!error.empty())
    return error;
  auto has_colours = file.empty() && ::isatty(STDERR_FILENO) == 1
                     && spdlog::details::os::is_color_terminal();
  auto logger = std::make_shared<spdlog::logger>(
    "covey", std::make_shared<queue_sink>(ordinary_destination.queue, format,
                                          has_colours));
  logger->flush_on(spdlog::level::info);
  logger->set_level(to_spdlog(level));
  spdlog::set_default_logger(std::move(logger));
  return {};
}

std::string open_audit_file(const std::string& file,
                            log_queue::notice make_notice) {
  return start_destination(
    "log.audit-file",
    {file == "-" ? "" : file, STDOUT_FILENO, mode_of_new_files()},
    std::move(make_notice), audit_destination);
}

void write_audit_line(const std::string& line) {
  if (!audit_destination.queue)
    return;
  audit_destination.queue->push(line + '\n');
  audit_destination.queue->settle();
}

void reopen_log() {
  reopen_destination("log", ordinary_destination);
  reopen_destination("audit log", audit_destination);
}

log_losses dropped_log_lines() {
  return {ordinary_destination.dropped(), audit_destination.dropped()};
}

void report_audit_losses() {
  static std::chrono::steady_clock::time_point next;
  if (auto now = std::chrono::steady_clock::now();
      now >= next && warn_of_audit_losses())
    next = now + std::chrono::minutes{1};
}

void drain_logs() {
  if (audit_destination.queue)
    audit_destination.queue->drain();
  warn_of_audit_losses();
  if (ordinary_destination.queue)
    ordinary_destination.queue->drain();
}

void print_unless_stalled(std::FILE* stream, const char* text) {
  constexpr int patience_ms = 1'000;
  pollfd writable{::fileno(stream), POLLOUT, 0};
  if (::poll(&writable, 1, patience_ms) != 1)
    return;
  std::fputs(text, stream);
  std::fflush(stream);
}

} // namespace covey::runtime
