#include "covey/core/redis/resp_writer.hpp"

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
  out += sign;
  out += std::to_string(n);
  out += "\r\n";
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
    case reply::kind::integer:
      out += ':';
      out += std::to_string(x.number);
      out += "\r\n";
      return;
    case reply::kind::bulk:
      write_size('$', x.text.size(), out);
      out += x.text;
      out += "\r\n";
      return;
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
    case reply::kind::pairs:
      write_size('*', protocol == 3 ? x.items.size() / 2 : x.items.size(), out);
      for (size_t i = 0; i < x.items.size(); ++i) {
        if (protocol == 3 && i % 2 == 0)
          write_size('*', 2, out);
        write_reply(x.items[i], protocol, out);
      }
      return;
  }
  for (const auto& item : x.items)
    write_reply(item, protocol, out);
}

} // namespace covey::core
