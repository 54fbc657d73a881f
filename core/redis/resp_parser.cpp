#include "covey/core/redis/resp_parser.hpp"

#include "covey/core/redis/arguments.hpp"

#include <algorithm>
#include <charconv>
#include <cstring>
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

enum class number_line : uint8_t { whole, more, wrong };

/// A number between its sign and the end of its line.
number_line read_any_number(std::string_view& in, char sign, int64_t& out) {
  auto end = in.substr(0, max_number).find('\r');
  if (end == std::string_view::npos)
    return in.size() >= max_number ? number_line::wrong : number_line::more;
  if (end + 1 >= in.size())
    return number_line::more;
  const auto* last = in.data() + end;
  auto [stop, code] = std::from_chars(in.data() + 1, last, out);
  if (in.front() != sign || in[end + 1] != '\n' || code != std::errc{}
      || stop != last)
    return number_line::wrong;
  in.remove_prefix(end + 2);
  return number_line::whole;
}

/// The same, for input that starts with `sign`. Most numbers have few digits.
inline number_line read_number(std::string_view& in, char sign, int64_t& out) {
  constexpr size_t max_short_digits = 9;
  auto last = std::min(in.size(), max_short_digits + 3);
  int64_t value = 0;
  for (size_t i = 1; i + 2 < last; ++i) {
    auto digit = static_cast<uint8_t>(in[i] - '0');
    if (digit > 9)
      break;
    value = value * 10 + digit;
    if (in[i + 1] == '\r' && in[i + 2] == '\n') {
      out = value;
      in.remove_prefix(i + 3);
      return number_line::whole;
    }
  }
  // A copy lets the caller keep `in` in registers.
  auto rest = in;
  auto result = read_any_number(rest, sign, out);
  in = rest;
  return result;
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

resp_parser::outcome resp_parser::fail_at_type(char found) {
  return fail((std::string{"expected '$', got '"} + found + '\'').c_str());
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
  arguments.clear();
  auto is_valid = split_line(text, arguments);
  count_ = arguments.size();
  for (const auto& x : arguments)
    stored_bytes_ += x.size();
  return is_valid ? outcome::command : fail("unbalanced quotes in request");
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
  if (missing_ == 0) {
    count_ = stored_bytes_ = bytes_ = 0;
    error.clear();
  }
  auto result = parse(in);
  if (result != outcome::more && arguments.size() != count_)
    arguments.resize(count_);
  return result;
}

bool resp_parser::check_large_argument() {
  auto size = static_cast<size_t>(size_);
  if (size_ < 0 || size > limits_.skipped_bytes)
    return false;
  auto limit = next_argument_limit(arguments, count_, limits_.argument_bytes);
  if (size > limit) {
    error = "ERR an argument is too large: " + std::to_string(size)
            + " bytes, the limit is " + std::to_string(limit)
            + " (limits.value-bytes)";
    skipped_ = size + 2;
    size_ = -1;
  }
  return true;
}

inline void resp_parser::store(std::string_view argument) {
  stored_bytes_ += argument.size();
  if (count_++ == arguments.size())
    arguments.emplace_back(argument);
  else if (auto& to = arguments[count_ - 1]; to.size() == argument.size())
    std::memcpy(to.data(), argument.data(), argument.size());
  else
    to.assign(argument);
}

void resp_parser::take_part_of_large(std::string_view& in) {
  // The announced size is trusted with memory only after this much has come.
  constexpr size_t min_bytes = 256 << 10;
  if (large_.empty() && in.size() < min_bytes)
    return;
  auto size = static_cast<size_t>(size_);
  large_.reserve(size);
  auto part = in.substr(0, size - large_.size());
  large_ += part;
  stored_bytes_ += part.size();
  in.remove_prefix(part.size());
}

void resp_parser::store_large(std::string_view rest) {
  large_ += rest;
  stored_bytes_ += rest.size();
  store({});
  arguments[count_ - 1] = std::exchange(large_, {});
}

resp_parser::outcome resp_parser::parse(std::string_view& in) {
  while (missing_ == 0 && !in.empty()) {
    if (in.front() != '*') {
      if (auto result = inline_command(in);
          result != outcome::command || count_ > 0)
        return result;
      continue;
    }
    int64_t count = 0;
    auto found = read_number(in, '*', count);
    if (found == number_line::more)
      return outcome::more;
    if (found == number_line::wrong
        || count > static_cast<int64_t>(limits_.arguments))
      return fail("invalid multibulk length");
    missing_ = std::max<int64_t>(count, 0);
    // The announced count is not trusted with more memory than that.
    if (arguments.empty())
      arguments.reserve(static_cast<size_t>(std::min<int64_t>(missing_, 32)));
  }
  while (!in.empty()) {
    if (size_ < 0 && skipped_ == 0) {
      if (in.front() != '$')
        return fail_at_type(in.front());
      auto found = read_number(in, '$', size_);
      if (found == number_line::more)
        return outcome::more;
      if (found == number_line::wrong
          || (static_cast<size_t>(size_) > limits_.argument_bytes
              && !check_large_argument()))
        return fail("invalid bulk length");
      bytes_ += static_cast<size_t>(std::max<int64_t>(size_, 0));
      if (bytes_ > limits_.command_bytes)
        return fail("too big multibulk request");
    }
    if (skipped_ > 0) {
      if (!skip(in))
        return outcome::more;
    } else {
      auto size = static_cast<size_t>(size_) - large_.size();
      if (in.size() < size + 2) {
        take_part_of_large(in);
        return outcome::more;
      }
      if (in[size] != '\r' || in[size + 1] != '\n')
        return fail("expected a line end after an argument");
      if (large_.empty())
        store({in.data(), size});
      else
        store_large({in.data(), size});
      in.remove_prefix(size + 2);
      size_ = -1;
    }
    if (--missing_ == 0)
      return end_of_command();
  }
  return outcome::more;
}

} // namespace covey::core
