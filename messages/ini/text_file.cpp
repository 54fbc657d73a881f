#include "covey/messages/ini/text_file.hpp"

#include <array>
#include <cerrno>
#include <cstring>
#include <fstream>

namespace covey::ini {

std::string_view without_byte_order_mark(std::string_view text) {
  constexpr std::string_view mark = "\xef\xbb\xbf";
  return text.substr(text.rfind(mark, 0) == 0 ? mark.size() : 0);
}

std::optional<std::string> read_text_file(const std::string& path,
                                          std::string& error) {
  constexpr size_t max_bytes = 1 << 20;
  std::ifstream in{path, std::ios::binary};
  std::string text;
  for (std::array<char, 4096> chunk{}; in && text.size() <= max_bytes;) {
    in.read(chunk.data(), chunk.size());
    text.append(chunk.data(), static_cast<size_t>(in.gcount()));
  }
  if (in.eof() && text.size() <= max_bytes)
    return std::string{without_byte_order_mark(text)};
  const auto* why = text.size() > max_bytes
                      ? "it is too large, with more than 1 MB"
                      : std::strerror(errno);
  error = "cannot read '" + path + "': " + why;
  return std::nullopt;
}

} // namespace covey::ini
