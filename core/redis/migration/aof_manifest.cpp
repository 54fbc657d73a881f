#include "covey/core/redis/migration/aof_manifest.hpp"

#include "covey/core/redis/resp_parser.hpp"

#include <algorithm>
#include <map>
#include <utility>

namespace covey::core::migration {

std::vector<std::string> files_of_manifest(std::string_view text,
                                           std::string& error) {
  std::vector<std::string> result;
  auto has_base = false;
  for (size_t number = 1; !text.empty(); ++number) {
    auto line = text.substr(0, text.find('\n'));
    text.remove_prefix(std::min(text.size(), line.size() + 1));
    line = line.substr(0, line.find_last_not_of(" \t\r") + 1);
    if (line.empty() || line.front() == '#')
      continue;
    std::vector<std::string> words;
    std::map<std::string, std::string> fields;
    if (split_line(line, words))
      for (size_t i = 0; i + 1 < words.size(); i += 2)
        fields[words[i]] = words[i + 1];
    const auto& name = fields["file"];
    const auto& type = fields["type"];
    // "h" marks a file that a rewrite has replaced.
    if (type == "h")
      continue;
    if (name.empty() || name.find('/') != std::string::npos
        || std::count(result.begin(), result.end(), name) > 0
        || (type != "i" && (type != "b" || std::exchange(has_base, true)))) {
      error = "line " + std::to_string(number) + " is invalid";
      return {};
    }
    result.insert(type == "b" ? result.begin() : result.end(), name);
  }
  if (result.empty())
    error = "it lists no files";
  return result;
}

} // namespace covey::core::migration
