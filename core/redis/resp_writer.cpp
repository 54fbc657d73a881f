#include "covey/core/redis/resp_writer.hpp"

#include "covey/core/base/string_room.hpp"
#include "covey/core/values/reply_parts.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <string_view>

namespace covey::core {

namespace {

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
  auto most = max_header + text.size() + 2;
  auto* to = extend_in_place(out, most);
  if (to == nullptr) {
    out.reserve(out.size() + most);
    to = extend_in_place(out, most);
  }
  to = put_header(sign, text.size(), to);
  to = put_line_end(std::copy(text.begin(), text.end(), to));
  set_string_size(out, static_cast<size_t>(to - out.data()));
}

void write_scalar(reply::kind what, int64_t number, std::string_view text,
                  int protocol, std::string& out) {
  switch (what) {
    case reply::kind::nil:
      out += protocol == 3 ? "_\r\n" : number == 0 ? "$-1\r\n" : "*-1\r\n";
      return;
    case reply::kind::status:
      return write_line('+', text, out);
    case reply::kind::error:
      return write_line('-', text, out);
    case reply::kind::boolean:
      if (protocol == 3)
        return write_line('#', number != 0 ? "t" : "f", out);
      [[fallthrough]];
    case reply::kind::integer:
      return write_size(':', number, out);
    case reply::kind::real:
    case reply::kind::big_number:
      if (protocol == 3)
        return write_line(what == reply::kind::real ? ',' : '(', text, out);
      return write_string('$', text, out);
    case reply::kind::verbatim:
      if (protocol == 3)
        return write_string('=', text, out);
      return write_string('$', text.substr(text.find(':') + 1), out);
    default:
      return write_string('$', text, out);
  }
}

/// `write_item(i)` writes each of the `count` items.
template <class WriteItem>
void write_aggregate(reply::kind what, size_t count, int protocol,
                     std::string& out, WriteItem write_item) {
  using kind = reply::kind;
  auto is_typed = protocol == 3;
  auto nests_pairs = what == (is_typed ? kind::pairs : kind::keyed);
  if (nests_pairs)
    write_size('*', count / 2, out);
  else if (is_typed && (what == kind::map || what == kind::keyed))
    write_size('%', count / 2, out);
  else
    write_size(!is_typed || what == kind::array ? '*'
               : what == kind::set              ? '~'
                                                : '>',
               count, out);
  for (size_t i = 0; i < count; ++i) {
    if (nests_pairs && i % 2 == 0)
      write_size('*', 2, out);
    write_item(i);
  }
}

void write_next(byte_reader& in, int protocol, std::string& out) {
  auto x = read_reply_part(in);
  if (!reply::has_items(x.what))
    return write_scalar(x.what, x.number, x.text, protocol, out);
  write_aggregate(x.what, static_cast<size_t>(x.number), protocol, out,
                  [&](size_t) {
                    write_next(in, protocol, out);
                  });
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
  if (!x.has_items())
    return write_scalar(x.what, x.number, x.text, protocol, out);
  write_aggregate(x.what, x.items.size(), protocol, out, [&](size_t i) {
    write_reply(x.items[i], protocol, out);
  });
}

void write_encoded(std::string_view bytes, int protocol, std::string& out) {
  byte_reader in{bytes};
  write_next(in, protocol, out);
}

} // namespace covey::core
