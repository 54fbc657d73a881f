#include "covey/runtime/logging.hpp"

#include <spdlog/sinks/basic_file_sink.h>
#include <spdlog/sinks/dist_sink.h>
#include <spdlog/sinks/stdout_color_sinks.h>
#include <spdlog/spdlog.h>

#include <exception>
#include <filesystem>
#include <memory>
#include <sys/stat.h>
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

/// Where the lines go, and the file, if it is one.
struct destination {
  std::shared_ptr<spdlog::sinks::dist_sink_mt> sinks;
  std::string file;
  /// What others may do with files that are made now.
  mode_t mode = 0;
};
destination current;

mode_t mode_of_new_files() {
  auto mask = ::umask(0);
  ::umask(mask);
  return 0666 & ~mask;
}

spdlog::sink_ptr make_sink(const std::string& file) {
  if (file.empty())
    return std::make_shared<spdlog::sinks::stderr_color_sink_mt>();
  return std::make_shared<spdlog::sinks::basic_file_sink_mt>(file);
}

} // namespace

std::string start_logging(log_level level, const std::string& file) {
  std::error_code ignored;
  if (!file.empty() && std::filesystem::is_directory(file, ignored))
    return "log.file = \"" + file + "\" is a directory: specify a file";
  try {
    auto sinks = std::make_shared<spdlog::sinks::dist_sink_mt>();
    sinks->add_sink(make_sink(file));
    auto logger = std::make_shared<spdlog::logger>("covey", sinks);
    logger->set_level(to_spdlog(level));
    logger->set_pattern(pattern);
    logger->flush_on(spdlog::level::info);
    spdlog::set_default_logger(std::move(logger));
    current = {std::move(sinks), file, mode_of_new_files()};
    return {};
  } catch (const std::exception& e) {
    return "log.file = \"" + file + "\" cannot be written: " + e.what();
  }
}

void reopen_log() {
  if (current.file.empty())
    return;
  try {
    auto is_new = !std::filesystem::exists(current.file);
    auto sink = make_sink(current.file);
    sink->set_pattern(pattern);
    // The store's files are made for its owner alone, the log is not. Whoever
    // has made it already has said whose it is.
    if (is_new)
      ::chmod(current.file.c_str(), current.mode);
    current.sinks->set_sinks({std::move(sink)});
    spdlog::info("node: reopened the log file");
  } catch (const std::exception& e) {
    spdlog::error(
      "node: cannot reopen the log file; still writing to the old file: {}",
      e.what());
  }
}

} // namespace covey::runtime
