#include "covey/core/dynamodb/api/signing_time.hpp"

#include "covey/core/base/utc_text.hpp"

namespace covey::core::dynamodb {

namespace {

/// In `shape`, 9 stands for a digit, and ? for any character.
bool has_time_shape(std::string_view text, std::string_view shape) {
  if (text.size() != shape.size())
    return false;
  for (size_t i = 0; i < text.size(); ++i)
    if (shape[i] == '9' ? text[i] < '0' || text[i] > '9'
                        : shape[i] != '?' && shape[i] != text[i])
      return false;
  return true;
}

/// Howard Hinnant's days_from_civil, for years from 1. `timegm` takes a lock.
int64_t days_since_1970(int64_t year, int64_t month, int64_t day) {
  year -= month <= 2 ? 1 : 0;
  auto day_of_year = (153 * ((month + 9) % 12) + 2) / 5 + day - 1;
  return year * 365 + year / 4 - year / 100 + year / 400 + day_of_year
         - 719'468;
}

} // namespace

std::optional<int64_t> parse_signing_time(std::string_view text) {
  if (!has_time_shape(text, "99999999T999999Z"))
    return std::nullopt;
  auto two_digits = [text](size_t at) {
    return int64_t{text[at] - '0'} * 10 + (text[at + 1] - '0');
  };
  auto year = two_digits(0) * 100 + two_digits(2);
  auto month = two_digits(4);
  auto day = two_digits(6);
  auto hour = two_digits(9);
  auto minute = two_digits(11);
  auto second = two_digits(13);
  if (year < 1 || month < 1 || month > 12 || day < 1 || hour > 23 || minute > 59
      || second > 60)
    return std::nullopt;
  auto days = days_since_1970(year, month, day);
  if (days >= days_since_1970(year + month / 12, month % 12 + 1, 1))
    return std::nullopt;
  return ((days * 24 + hour) * 60 + minute) * 60 + second;
}

std::string format_signing_time(int64_t unix_s) {
  return utc_text(unix_s, "%Y%m%dT%H%M%SZ");
}

std::string signing_time_of_http_date(std::string_view date) {
  constexpr std::string_view shape = "???, 99 ??? 9999 99:99:99 ";
  constexpr std::string_view months = "JanFebMarAprMayJunJulAugSepOctNovDec";
  if (!has_time_shape(date.substr(0, shape.size()), shape))
    return std::string{date};
  auto zone = date.substr(shape.size());
  auto at = months.find(date.substr(8, 3));
  if (at == std::string_view::npos || at % 3 != 0
      || (zone != "GMT" && zone != "+0000" && zone != "-0000"))
    return std::string{date};
  auto month = at / 3 + 1;
  return std::string{date.substr(12, 4)}
    .append(month < 10 ? "0" : "")
    .append(std::to_string(month))
    .append(date.substr(5, 2))
    .append("T")
    .append(date.substr(17, 2))
    .append(date.substr(20, 2))
    .append(date.substr(23, 2))
    .append("Z");
}

} // namespace covey::core::dynamodb
