// The counters of a Redis port, as lines of INFO.

#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <unordered_map>

namespace covey::core {

std::string info_line(std::string_view name, std::string_view value);
std::string info_line(std::string_view name, uint64_t value);
/// Also adds the line `name_human`, such as "1.50M".
std::string info_bytes(std::string_view name, uint64_t bytes);

class port_statistics {
public:
  struct command_counters {
    uint64_t calls = 0;
    uint64_t duration_us = 0;
    /// Refused before they ran; not part of `calls`.
    uint64_t rejected = 0;
    uint64_t failed = 0;
  };

  /// `name` must outlive this object.
  command_counters& of(std::string_view name) {
    return commands_[name];
  }
  void count_error(std::string_view text);
  /// Measures the rate of commands since the previous call.
  void sample(uint64_t now_ms);
  /// Adds the counters of another worker.
  void add(const port_statistics& other);

  std::string totals() const;
  std::string by_command() const;
  std::string by_error() const;

  uint64_t connections = 0;
  uint64_t rejected_connections = 0;
  uint64_t bytes_in = 0;
  uint64_t bytes_out = 0;
  uint64_t hits = 0;
  uint64_t misses = 0;

private:
  uint64_t total_calls() const;
  void count_code(const std::string& code, uint64_t count);

  std::unordered_map<std::string_view, command_counters> commands_;
  /// By the first word of the error.
  std::map<std::string, uint64_t> errors_;
  uint64_t total_errors_ = 0;
  uint64_t sampled_ms_ = 0;
  uint64_t sampled_calls_ = 0;
  uint64_t calls_per_s_ = 0;
};

} // namespace covey::core
