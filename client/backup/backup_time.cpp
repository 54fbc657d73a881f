#include "covey/client/backup/backup_time.hpp"

#include "covey/core/base/parsing.hpp"
#include "covey/core/base/utc_text.hpp"

#include <cctype>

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
  std::tm parts{};
  const auto* rest = ::strptime(text.c_str(), "%Y-%m-%d", &parts);
  if (rest == nullptr || (*rest != 'T' && *rest != ' '))
    return std::nullopt;
  rest = ::strptime(rest + 1, "%H:%M", &parts);
  if (rest != nullptr && *rest == ':')
    rest = ::strptime(rest, ":%S", &parts);
  if (rest == nullptr)
    return std::nullopt;
  int64_t ms = 0;
  if (*rest == '.' || *rest == ',')
    for (int64_t weight = 100;
         std::isdigit(static_cast<unsigned char>(*++rest)) != 0; weight /= 10)
      ms += weight * (*rest - '0');
  rest = ::strptime(rest, "%z", &parts);
  auto given = parts;
  ms += (::timegm(&parts) - given.tm_gmtoff) * 1000;
  // timegm turns 30 February into a day in March.
  if (rest == nullptr || *rest != '\0' || parts.tm_mday != given.tm_mday
      || ms < 0)
    return std::nullopt;
  return ms;
}

uint64_t start_of_backup(const std::string& id) {
  std::tm parts{};
  return ::strptime(id.c_str(), "%Y-%m-%dT%H-%M-%SZ", &parts) != nullptr
           ? static_cast<uint64_t>(::timegm(&parts)) * 1000
           : 0;
}

} // namespace covey::client
