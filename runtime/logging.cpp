#include "covey/runtime/logging.hpp"

#include "covey/core/base/utc_text.hpp"

#include <spdlog/pattern_formatter.h>
#include <spdlog/sinks/basic_file_sink.h>
#include <spdlog/sinks/dist_sink.h>
#include <spdlog/sinks/stdout_color_sinks.h>
#include <spdlog/sinks/stdout_sinks.h>
#include <spdlog/spdlog.h>

#include <exception>
#include <filesystem>
#include <memory>
#include <nlohmann/json.hpp>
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

/// Where the lines of one log go.
struct destination {
  /// Empty for `standard_stream`.
  std::string file;
  spdlog::sink_ptr standard_stream;
  std::unique_ptr<spdlog::formatter> formatter;
  /// Of a new file. The process's umask suits only the store's files.
  mode_t mode = 0;
  std::shared_ptr<spdlog::sinks::dist_sink_mt> sinks
    = std::make_shared<spdlog::sinks::dist_sink_mt>();
  std::shared_ptr<spdlog::logger> logger{};

  /// Throws if the file cannot be written.
  void open() const {
    auto is_new = !file.empty() && !std::filesystem::exists(file);
    auto sink = file.empty()
                  ? standard_stream
                  : std::make_shared<spdlog::sinks::basic_file_sink_mt>(file);
    sink->set_formatter(formatter->clone());
    if (is_new)
      ::chmod(file.c_str(), mode);
    sinks->set_sinks({std::move(sink)});
  }
};
destination ordinary_destination;
destination audit_destination;

mode_t mode_of_new_files() {
  auto mask = ::umask(0);
  ::umask(mask);
  return 0666 & ~mask;
}

/// Returns an error, or else replaces `current`.
std::string start_destination(const char* setting, destination next,
                              destination& current) {
  auto label = setting + (" = \"" + next.file) + "\" ";
  if (std::error_code ignored;
      std::filesystem::is_directory(next.file, ignored))
    return label + "is a directory: specify a file";
  try {
    next.open();
  } catch (const std::exception& e) {
    return label + "cannot be written: " + e.what();
  }
  next.logger = std::make_shared<spdlog::logger>("covey", next.sinks);
  next.logger->flush_on(spdlog::level::info);
  current = std::move(next);
  return {};
}

void reopen_destination(const char* name, const destination& x) {
  if (x.file.empty())
    return;
  try {
    x.open();
    spdlog::info("node: reopened the {} file", name);
  } catch (const std::exception& e) {
    spdlog::error(
      "node: cannot reopen the {} file; still writing to the old file: {}",
      name, e.what());
  }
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
  destination next{
    file, std::make_shared<spdlog::sinks::stderr_color_sink_mt>(),
    std::make_unique<spdlog::pattern_formatter>(pattern), mode_of_new_files()};
  if (format == log_format::json)
    next.formatter = std::make_unique<json_formatter>();
  auto error
    = start_destination("log.file", std::move(next), ordinary_destination);
  if (error.empty()) {
    ordinary_destination.logger->set_level(to_spdlog(level));
    spdlog::set_default_logger(ordinary_destination.logger);
  }
  return error;
}

std::string start_audit_log(const std::string& file) {
  return start_destination("log.audit-file",
                           {file == "-" ? "" : file,
                            std::make_shared<spdlog::sinks::stdout_sink_mt>(),
                            std::make_unique<spdlog::pattern_formatter>("%v"),
                            mode_of_new_files() & 0640},
                           audit_destination);
}

void write_audit_line(const std::string& line) {
  if (audit_destination.logger)
    audit_destination.logger->info("{}", line);
}

void reopen_log() {
  reopen_destination("log", ordinary_destination);
  reopen_destination("audit log", audit_destination);
}

} // namespace covey::runtime
