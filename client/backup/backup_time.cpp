#include "covey/client/backup/backup_time.hpp"

#include "covey/core/base/parsing.hpp"
#include "covey/core/base/utc_text.hpp"

#include <absl/strings/str_replace.h>
#include <absl/time/time.h>

namespace covey::client {

std::string time_text(uint64_t time_ms) {
  return core::utc_text_with_ms(time_ms) + 'Z';
}

std::optional<uint64_t> parse_time(const std::string& text, uint64_t now_ms) {
  if (auto count = core::to_number<uint32_t>(
        std::string_view{text}.substr(0, text.size() - 1)))
    for (auto [unit, seconds] : {std::pair{'s', 1U},
                                 {'m', 60U},
                                 {'h', 3600U},
                                 {'d', 86400U},
                                 {'w', 7 * 86400U}})
      if (text.back() == unit)
        return now_ms - std::min(now_ms, uint64_t{*count} * seconds * 1000);
  auto with_point = absl::StrReplaceAll(text, {{",", "."}});
  for (const auto* format :
       {"%Y-%m-%dT%H:%M:%E*S %Ez", "%Y-%m-%d %H:%M:%E*S %Ez",
        "%Y-%m-%dT%H:%M %Ez", "%Y-%m-%d %H:%M %Ez"})
    if (absl::Time time; absl::ParseTime(format, with_point, &time, nullptr)
                         && time >= absl::UnixEpoch()
                         && time != absl::InfiniteFuture())
      return absl::ToUnixMillis(time);
  return std::nullopt;
}

uint64_t start_of_backup(const std::string& id) {
  std::tm parts{};
  return ::strptime(id.c_str(), "%Y-%m-%dT%H-%M-%SZ", &parts) != nullptr
           ? static_cast<uint64_t>(::timegm(&parts)) * 1000
           : 0;
}

} // namespace covey::client
