// Numbers of the command line, as people write them.

#include "covey/client/command/option_groups.hpp"

#include <charconv>
#include <map>

namespace covey::client {

namespace {

template <class T>
bool fits(const std::string& digits) {
  T ignored{};
  return std::from_chars(digits.data(), digits.data() + digits.size(), ignored)
           .ec
         == std::errc{};
}

/// Takes the zeros before a number away: CLI11 reads it as C does, in which 010
/// is 8, and takes the nearest number for one that is too large.
std::string make_decimal(std::string& text, bool is_signed) {
  auto minus = !text.empty() && text[0] == '-';
  size_t begin = minus || (!text.empty() && text[0] == '+') ? 1 : 0;
  auto end = std::min(text.find_first_not_of("0123456789", begin), text.size());
  auto is_hex = end < text.size() && (text[end] == 'x' || text[end] == 'X');
  if (end == begin || is_hex || (minus && !is_signed))
    return "'" + text + "' is not a number"
           + (is_signed ? "" : " greater than or equal to 0");
  auto first = std::min(text.find_first_not_of('0', begin), end - 1);
  auto digits = (minus ? "-" : "") + text.substr(first, end - first);
  if (is_signed ? !fits<int64_t>(digits) : !fits<uint64_t>(digits))
    return "'" + text + "' does not fit in 64 bits";
  text = digits + text.substr(end);
  return {};
}

} // namespace

void read_decimals(CLI::App& app) {
  for (auto* option : app.get_options()) {
    // What is checked follows the type.
    auto type = option->get_type_name();
    type = type.substr(0, type.find(':'));
    if (type == "INT" || type == "UINT")
      option->transform(CLI::Validator{[type](std::string& text) {
                                         return make_decimal(text,
                                                             type == "INT");
                                       },
                                       ""});
  }
  for (auto* command : app.get_subcommands([](const CLI::App*) {
         return true;
       }))
    read_decimals(*command);
}

void take_time(CLI::Option& option, uint64_t max_s) {
  const std::map<std::string, uint64_t> units{
    {"s", 1}, {"m", 60}, {"h", 3600}, {"d", 86400}, {"w", 7 * 86400}};
  option.transform(CLI::AsNumberWithUnit(units))
    ->check(CLI::Range(uint64_t{0}, max_s))
    ->option_text("TIME");
}

} // namespace covey::client
