#include "covey/core/redis/resp_writer.hpp"

#include <array>
#include <charconv>
#include <string_view>

namespace covey::core {

namespace {

/// Replaces line breaks, because the text may come from a client.
void write_line(char sign, std::string_view text, std::string& out) {
  out += sign;
  for (auto c : text)
    out += c == '\r' || c == '\n' ? ' ' : c;
  out += "\r\n";
}

void write_size(char sign, size_t n, std::string& out) {
  std::array<char, 24> line{sign};
  auto* end = std::to_chars(&line[1], &line[21], n).ptr;
  *end++ = '\r';
  *end++ = '\n';
  out.append(line.data(), static_cast<size_t>(end - line.data()));
}

void write_string(char sign, std::string_view text, std::string& out) {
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
      out += ':';
      out += std::to_string(x.number);
      out += "\r\n";
      return;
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
