#include "covey/core/cluster/ring/key_span.hpp"

#include <algorithm>

namespace covey::core {

namespace {

/// With its braces; 0 if the key does not begin with a tag.
size_t leading_tag_bytes(std::string_view key) {
  auto close = key.rfind('{', 0) == 0 ? key.find('}') : std::string_view::npos;
  return close != std::string_view::npos && close > 1 ? close + 1 : 0;
}

} // namespace

key_span intersection(const key_span& x, const key_span& y) {
  return {std::max(x.first, y.first), x.end.empty()   ? y.end
                                      : y.end.empty() ? x.end
                                                      : std::min(x.end, y.end)};
}

key_span keys_with_prefix(std::string_view prefix) {
  std::string end{prefix.substr(0, prefix.find_last_not_of('\xff') + 1)};
  if (!end.empty())
    end.back() = static_cast<char>(static_cast<unsigned char>(end.back()) + 1);
  return {std::string{prefix}, std::move(end)};
}

std::string_view group_of_key(std::string_view key) {
  auto bytes = leading_tag_bytes(key);
  return bytes != 0 ? key.substr(0, bytes) : key;
}

std::string boundary_after(std::string_view key) {
  key = key.substr(0, max_boundary_bytes - 1);
  if (auto bytes = leading_tag_bytes(key); bytes != 0)
    key = key.substr(0, bytes - 1);
  return std::string{key} + '\0';
}

} // namespace covey::core
