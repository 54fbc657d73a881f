#include "covey/core/cluster/ring/stale_reads.hpp"

#include <charconv>

namespace covey::core {

std::string stale_reads_text(uint32_t stale_reads_ms) {
  switch (stale_reads_ms) {
    case 0:
      return {};
    case automatic_stale_reads:
      return "auto";
    case no_stale_reads:
      return "off";
    default:
      return stale_reads_ms % 1000 == 0
               ? std::to_string(stale_reads_ms / 1000) + "s"
               : std::to_string(stale_reads_ms) + "ms";
  }
}

std::optional<uint32_t> parse_stale_reads(std::string_view text) {
  for (auto x : {0U, automatic_stale_reads, no_stale_reads})
    if (text == stale_reads_text(x))
      return x;
  uint32_t count = 0;
  auto read = std::from_chars(text.data(), text.data() + text.size(), count);
  auto unit = text.substr(static_cast<size_t>(read.ptr - text.data()));
  // A number without a unit is refused, because 2000 could mean either.
  uint64_t unit_ms = unit == "ms"  ? 1
                     : unit == "s" ? 1000
                     : unit == "m" ? 60'000
                     : unit == "h" ? 3'600'000
                                   : 0;
  auto ms = count * unit_ms;
  if (ms < min_staleness_ms || ms > max_staleness_ms)
    return std::nullopt;
  return static_cast<uint32_t>(ms);
}

} // namespace covey::core
