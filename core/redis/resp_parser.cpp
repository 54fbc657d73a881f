#include "covey/core/redis/resp_parser.hpp"

#include "covey/core/redis/arguments.hpp"

#include <algorithm>
#include <charconv>
#include <utility>

namespace covey::core {

namespace {

constexpr size_t max_line = 64 << 10;
constexpr size_t max_number = 32;

int hex_digit_of(char c) {
  return c >= '0' && c <= '9'   ? c - '0'
         : c >= 'a' && c <= 'f' ? c - 'a' + 10
         : c >= 'A' && c <= 'F' ? c - 'A' + 10
                                : -1;
}

/// What stands for itself after a backslash, or for something else.
char escaped(char c) {
  switch (c) {
    case 'n':
      return '\n';
    case 'r':
      return '\r';
    case 't':
      return '\t';
    case 'b':
      return '\b';
    case 'a':
      return '\a';
    default:
      return c;
  }
}

/// Reads up to the closing `quote`; false if there is none, or if more than a
/// space follows.
bool read_quoted(std::string_view text, size_t& i, char quote,
                 std::string& out) {
  for (++i; i < text.size() && text[i] != quote; ++i) {
    auto left = text.size() - i;
    if (text[i] != '\\' || left < 2) {
      out += text[i];
    } else if (quote == '\'') {
      // Only the quote itself is escaped there.
      if (text[i + 1] == quote)
        ++i;
      out += text[i];
    } else if (text[i + 1] == 'x' && left >= 4 && hex_digit_of(text[i + 2]) >= 0
               && hex_digit_of(text[i + 3]) >= 0) {
      out += static_cast<char>(hex_digit_of(text[i + 2]) * 16
                               + hex_digit_of(text[i + 3]));
      i += 3;
    } else {
      out += escaped(text[++i]);
    }
  }
  ++i;
  return i <= text.size() && (i == text.size() || text[i] == ' ');
}

/// The payload of RESTORE holds a whole collection, so it may exceed the limit
/// of one value.
size_t next_argument_limit(const std::vector<std::string>& arguments,
                           size_t count, size_t usual) {
  constexpr size_t max_payload_bytes = 32 << 20;
  if (count != 3)
    return usual;
  auto name = lower(arguments.front());
  return name == "restore" || name == "restore-asking"
           ? std::max(usual, max_payload_bytes)
           : usual;
}

} // namespace

bool split_line(std::string_view text, std::vector<std::string>& out) {
  size_t i = 0;
  while (true) {
    while (i < text.size() && (text[i] == ' ' || text[i] == '\t'))
      ++i;
    if (i >= text.size())
      return true;
    auto& word = out.emplace_back();
    while (i < text.size() && text[i] != ' ' && text[i] != '\t') {
      if (text[i] == '"' || text[i] == '\'') {
        if (!read_quoted(text, i, text[i], word))
          return false;
      } else {
        word += text[i++];
      }
    }
  }
}

resp_parser::outcome resp_parser::fail(const char* why) {
  error = std::string{"ERR Protocol error: "} + why;
  return outcome::error;
}

resp_parser::line resp_parser::read_number(std::string_view& in, char sign,
                                           int64_t& out) {
  auto end = in.substr(0, max_number).find('\r');
  if (end == std::string_view::npos)
    return in.size() >= max_number ? line::wrong : line::more;
  if (end + 1 >= in.size())
    return line::more;
  const auto* last = in.data() + end;
  auto [stop, code] = std::from_chars(in.data() + 1, last, out);
  if (in.front() != sign || in[end + 1] != '\n' || code != std::errc{}
      || stop != last)
    return line::wrong;
  in.remove_prefix(end + 2);
  return line::whole;
}

resp_parser::outcome resp_parser::inline_command(std::string_view& in) {
  auto end = in.substr(0, max_line).find('\n');
  if (end == std::string_view::npos)
    return in.size() >= max_line ? fail("too big inline request")
                                 : outcome::more;
  auto text = in.substr(0, end);
  if (!text.empty() && text.back() == '\r')
    text.remove_suffix(1);
  in.remove_prefix(end + 1);
  return split_line(text, arguments) ? outcome::command
                                     : fail("unbalanced quotes in request");
}

bool resp_parser::skip(std::string_view& in) {
  auto n = std::min(skipped_, in.size());
  in.remove_prefix(n);
  skipped_ -= n;
  return skipped_ == 0;
}

resp_parser::outcome resp_parser::end_of_command() {
  return error.empty() ? outcome::command : outcome::refused;
}

resp_parser::outcome resp_parser::next(std::string_view& in) {
  count_ = arguments.size();
  auto result = parse(in);
  arguments.resize(count_);
  return result;
}

resp_parser::outcome resp_parser::parse(std::string_view& in) {
  while (!in.empty()) {
    if (missing_ == 0) {
      arguments.clear();
      count_ = 0;
      error.clear();
      bytes_ = 0;
      if (in.front() != '*') {
        auto result = inline_command(in);
        count_ = arguments.size();
        if (result != outcome::command || !arguments.empty())
          return result;
        continue;
      }
      auto found = read_number(in, '*', missing_);
      if (found == line::more)
        return outcome::more;
      if (found == line::wrong
          || missing_ > static_cast<int64_t>(limits_.arguments))
        return fail("invalid multibulk length");
      missing_ = std::max<int64_t>(missing_, 0);
      if (!spare_.empty())
        arguments = std::exchange(spare_, {});
      // The announced count is not trusted with more memory than that.
      arguments.reserve(static_cast<size_t>(std::min<int64_t>(missing_, 8)));
      continue;
    }
    if (skipped_ > 0) {
      if (!skip(in))
        return outcome::more;
      if (--missing_ == 0)
        return end_of_command();
      continue;
    }
    if (size_ < 0) {
      if (in.front() != '$')
        return fail("expected '$'");
      auto found = read_number(in, '$', size_);
      if (found == line::more)
        return outcome::more;
      auto most = std::max(limits_.argument_bytes, limits_.skipped_bytes);
      if (found == line::wrong || size_ < 0
          || size_ > static_cast<int64_t>(most))
        return fail("invalid bulk length");
      auto limit
        = next_argument_limit(arguments, count_, limits_.argument_bytes);
      if (size_ > static_cast<int64_t>(limit)) {
        error = "ERR an argument is too large: " + std::to_string(size_)
                + " bytes, the limit is " + std::to_string(limit);
        skipped_ = static_cast<size_t>(std::exchange(size_, -1)) + 2;
        continue;
      }
      bytes_ += static_cast<size_t>(size_);
      if (bytes_ > limits_.command_bytes)
        return fail("too big multibulk request");
    }
    auto size = static_cast<size_t>(size_);
    if (in.size() < size + 2)
      return outcome::more;
    if (in[size] != '\r' || in[size + 1] != '\n')
      return fail("expected a line end after an argument");
    if (count_ == arguments.size())
      arguments.emplace_back();
    arguments[count_++].assign(in.substr(0, size));
    in.remove_prefix(size + 2);
    size_ = -1;
    if (--missing_ == 0)
      return end_of_command();
  }
  return outcome::more;
}

} // namespace covey::core
