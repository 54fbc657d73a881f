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
  constexpr size_t max_code_bytes = 32;
  auto end = text.find_first_not_of("ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_");
  count_code(std::string{text.substr(0, std::min(end, max_code_bytes))}, 1);
}

void port_statistics::count_code(const std::string& code, uint64_t count) {
  // Scripts choose their own error codes.
  constexpr size_t max_codes = 128;
  auto has_room = errors_.size() < max_codes || errors_.count(code) > 0;
  errors_[!code.empty() && has_room ? code : "ERR"] += count;
  total_errors_ += count;
}

void port_statistics::add(const port_statistics& other) {
  connections += other.connections;
  rejected_connections += other.rejected_connections;
  bytes_in += other.bytes_in;
  bytes_out += other.bytes_out;
  hits += other.hits;
  misses += other.misses;
  calls_per_s_ += other.calls_per_s_;
  for (const auto& [name, x] : other.commands_) {
    auto& to = commands_[name];
    to.calls += x.calls;
    to.duration_us += x.duration_us;
    to.rejected += x.rejected;
    to.failed += x.failed;
  }
  for (const auto& [code, count] : other.errors_)
    count_code(code, count);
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
         + info_line("keyspace_hits", hits)
         + info_line("keyspace_misses", misses)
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
