#include "covey/core/redis/port_statistics.hpp"

#include <algorithm>

namespace covey::core {

namespace {

/// The quotient, with two decimal places.
std::string format_ratio(uint64_t dividend, uint64_t divisor) {
  auto hundredths = divisor == 0 ? 0 : (dividend * 100 + divisor / 2) / divisor;
  return std::to_string(hundredths / 100) + "."
         + std::to_string(100 + hundredths % 100).substr(1);
}

} // namespace

std::string info_line(std::string_view name, std::string_view value) {
  return std::string{name}.append(":").append(value).append("\r\n");
}

std::string info_line(std::string_view name, uint64_t value) {
  return info_line(name, std::to_string(value));
}

std::string info_bytes(std::string_view name, uint64_t bytes) {
  auto text = std::to_string(bytes) + "B";
  uint64_t unit = 1;
  for (auto letter : {'K', 'M', 'G'}) {
    unit <<= 10;
    if (bytes >= unit)
      text = format_ratio(bytes, unit) + letter;
  }
  return info_line(name, bytes) + info_line(std::string{name} + "_human", text);
}

void port_statistics::count_error(std::string_view text) {
  // Scripts choose their own error codes.
  constexpr size_t max_codes = 128;
  constexpr size_t max_code_bytes = 32;
  ++total_errors_;
  auto end = text.find_first_not_of("ABCDEFGHIJKLMNOPQRSTUVWXYZ");
  std::string code{text.substr(0, std::min(end, max_code_bytes))};
  if (code.empty() || (errors_.size() >= max_codes && errors_.count(code) == 0))
    code = "ERR";
  ++errors_[code];
}

uint64_t port_statistics::total_calls() const {
  uint64_t result = 0;
  for (const auto& x : commands_)
    result += x.second.calls;
  return result;
}

void port_statistics::sample(uint64_t now_ms) {
  if (now_ms <= sampled_ms_)
    return;
  auto calls = total_calls();
  calls_per_s_ = (calls - sampled_calls_) * 1000 / (now_ms - sampled_ms_);
  sampled_calls_ = calls;
  sampled_ms_ = now_ms;
}

std::string port_statistics::totals() const {
  return info_line("total_connections_received", connections)
         + info_line("total_commands_processed", total_calls())
         + info_line("instantaneous_ops_per_sec", calls_per_s_)
         + info_line("total_net_input_bytes", bytes_in)
         + info_line("total_net_output_bytes", bytes_out)
         + info_line("rejected_connections", rejected_connections)
         + info_line("total_error_replies", total_errors_);
}

std::string port_statistics::by_command() const {
  std::string result;
  for (const auto& [name, x] : std::map<std::string_view, command_counters>{
         commands_.begin(), commands_.end()})
    result += info_line("cmdstat_" + std::string{name},
                        "calls=" + std::to_string(x.calls) + ",usec="
                          + std::to_string(x.duration_us) + ",usec_per_call="
                          + format_ratio(x.duration_us, x.calls)
                          + ",rejected_calls=" + std::to_string(x.rejected)
                          + ",failed_calls=" + std::to_string(x.failed));
  return result;
}

std::string port_statistics::by_error() const {
  std::string result;
  for (const auto& [code, count] : errors_)
    result += info_line("errorstat_" + code, "count=" + std::to_string(count));
  return result;
}

} // namespace covey::core
