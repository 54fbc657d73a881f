#include "covey/core/redis/resp_writer.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <string_view>

namespace covey::core {

namespace {

/// Up to this size, a text is appended together with its header and line end.
constexpr size_t max_short_text = 256;
constexpr size_t max_header = 24;

char* put_line_end(char* to) {
  *to++ = '\r';
  *to++ = '\n';
  return to;
}

template <class Number>
char* put_header(char sign, Number n, char* to) {
  *to = sign;
  return put_line_end(std::to_chars(to + 1, to + max_header - 2, n).ptr);
}

/// Replaces line breaks, because the text may come from a client.
void write_line(char sign, std::string_view text, std::string& out) {
  auto start = out.size();
  out.append(text.size() + 3, sign);
  auto* to = &out[start + 1];
  for (auto c : text)
    *to++ = c == '\r' || c == '\n' ? ' ' : c;
  put_line_end(to);
}

template <class Number>
void write_size(char sign, Number n, std::string& out) {
  std::array<char, max_header> line;
  auto* end = put_header(sign, n, line.data());
  out.append(line.data(), static_cast<size_t>(end - line.data()));
}

void write_string(char sign, std::string_view text, std::string& out) {
  if (text.size() <= max_short_text) {
    std::array<char, max_header + max_short_text + 2> whole;
    auto* end = put_header(sign, text.size(), whole.data());
    end = put_line_end(std::copy(text.begin(), text.end(), end));
    out.append(whole.data(), static_cast<size_t>(end - whole.data()));
    return;
  }
  write_size(sign, text.size(), out);
  // Otherwise the line end could make the buffer grow, and copy the text again.
  if (auto size = out.size() + text.size() + 2; size > out.capacity())
    out.reserve(size);
  out += text;
  out += "\r\n";
}

void write_pairs(const reply& x, int protocol, std::string& out) {
  write_size('*', x.items.size() / 2, out);
  for (size_t i = 0; i < x.items.size(); ++i) {
    if (i % 2 == 0)
      write_size('*', 2, out);
    write_reply(x.items[i], protocol, out);
  }
}

} // namespace

size_t min_reply_bytes(const reply& x) {
  auto result = x.text.size() + 3;
  for (const auto& item : x.items)
    result += min_reply_bytes(item);
  return result;
}

void write_text(reply::kind what, std::string_view text, std::string& out) {
  if (what == reply::kind::status)
    write_line('+', text, out);
  else
    write_string('$', text, out);
}

void write_reply(const reply& x, int protocol, std::string& out) {
  switch (x.what) {
    case reply::kind::nil:
      out += protocol == 3 ? "_\r\n" : x.number == 0 ? "$-1\r\n" : "*-1\r\n";
      return;
    case reply::kind::status:
      write_line('+', x.text, out);
      return;
    case reply::kind::error:
      write_line('-', x.text, out);
      return;
    case reply::kind::boolean:
      if (protocol == 3)
        return write_line('#', x.number != 0 ? "t" : "f", out);
      [[fallthrough]];
    case reply::kind::integer:
      return write_size(':', x.number, out);
    case reply::kind::real:
    case reply::kind::big_number:
      if (protocol == 3)
        return write_line(x.what == reply::kind::real ? ',' : '(', x.text, out);
      [[fallthrough]];
    case reply::kind::bulk:
      return write_string('$', x.text, out);
    case reply::kind::verbatim:
      if (protocol == 3)
        return write_string('=', x.text, out);
      return write_string('$', x.text.substr(x.text.find(':') + 1), out);
    case reply::kind::keyed:
      if (protocol != 3)
        return write_pairs(x, protocol, out);
      [[fallthrough]];
    case reply::kind::map:
      if (protocol == 3)
        write_size('%', x.items.size() / 2, out);
      else
        write_size('*', x.items.size(), out);
      break;
    case reply::kind::set:
      write_size(protocol == 3 ? '~' : '*', x.items.size(), out);
      break;
    case reply::kind::array:
      write_size('*', x.items.size(), out);
      break;
    case reply::kind::push:
      write_size(protocol == 3 ? '>' : '*', x.items.size(), out);
      break;
    case reply::kind::pairs:
      if (protocol == 3)
        return write_pairs(x, protocol, out);
      write_size('*', x.items.size(), out);
      break;
  }
  for (const auto& item : x.items)
    write_reply(item, protocol, out);
}

} // namespace covey::core
