#include "covey/core/redis/script_header.hpp"

#include "covey/core/base/parsing.hpp"

namespace covey::core {

namespace {

script_header invalid_header(const char* problem, std::string_view part) {
  return {0, false, problem + std::string{part.substr(0, 128)}};
}

} // namespace

script_header read_script_header(std::string_view source) {
  constexpr std::string_view spaces = " \t\r";
  constexpr std::string_view flags_option = "flags=";
  if (source.substr(0, 2) != "#!")
    return {};
  script_header result{source.find('\n'), false, {}};
  if (result.size == std::string_view::npos)
    return invalid_header("ERR Invalid script shebang", {});
  auto rest = source.substr(0, result.size);
  if (auto engine = take_until(rest, spaces); engine != "#!lua")
    return invalid_header("ERR Unexpected engine in script shebang: ", engine);
  while (!rest.empty()) {
    auto option = take_until(rest, spaces);
    auto names_library = option.substr(0, 8) == "library=";
    result.is_library = result.is_library || names_library;
    if (option.empty() || names_library)
      continue;
    if (option.substr(0, flags_option.size()) != flags_option)
      return invalid_header("ERR Unknown lua shebang option: ", option);
    for (option.remove_prefix(flags_option.size()); !option.empty();) {
      auto name = take_until(option, ',');
      if (name == "no-writes")
        result.no_writes = true;
      else if (name == "allow-oom")
        result.allows_oom = true;
      else if (name != "allow-stale" && name != "no-cluster"
               && name != "allow-cross-slot-keys")
        return invalid_header("ERR Unexpected flag in script shebang: ", name);
    }
  }
  return result;
}

} // namespace covey::core
