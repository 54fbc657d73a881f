#include "covey/core/memcached/reply_writer.hpp"

#include "covey/core/memcached/binary_protocol.hpp"
#include "covey/core/memcached/meta_protocol.hpp"
#include "covey/core/memcached/words.hpp"

namespace covey::core::memcached {

namespace {

void write_text_error(const outcome& x, std::string& out) {
  if (x.what == status::unknown_command)
    out += "ERROR";
  else if (x.what == status::too_large)
    out += "SERVER_ERROR object too large for cache";
  else if (x.what == status::out_of_memory)
    out += "SERVER_ERROR out of memory storing object";
  else if (x.what == status::not_numeric)
    out += "CLIENT_ERROR cannot increment or decrement non-numeric value";
  else
    out += x.what == status::failed ? "SERVER_ERROR " : "CLIENT_ERROR ";
  if (x.what > status::unknown_command)
    for (auto c : x.value)
      out += c == '\r' || c == '\n' ? ' ' : c;
  out += "\r\n";
}

void write_text_value(const reply_form& form, const outcome& x,
                      std::string& out) {
  if (x.what == status::ok) {
    // Otherwise the line end after a large value would move the whole buffer.
    constexpr size_t max_framing_bytes = 96;
    if (x.value.size() > max_framing_bytes)
      out.reserve(std::max(out.capacity(), out.size() + form.key.size()
                                             + x.value.size()
                                             + max_framing_bytes));
    out.append("VALUE ").append(form.key);
    append_number(x.flags, out += ' ');
    append_number(x.size, out += ' ');
    if (form.shows_cas)
      append_number(x.cas, out += ' ');
    out.append("\r\n").append(x.value).append("\r\n");
  }
  if (form.is_only_key)
    out += "END\r\n";
}

/// Of any operation but a get.
std::string_view text_result(operation::kind kind, const outcome& x) {
  if (x.what == status::not_found)
    return "NOT_FOUND";
  if (x.what != status::ok)
    return x.what == status::exists ? "EXISTS" : "NOT_STORED";
  switch (kind) {
    case operation::kind::touch:
      return "TOUCHED";
    case operation::kind::remove:
      return "DELETED";
    case operation::kind::increment:
    case operation::kind::decrement:
      return x.value;
    default:
      return "STORED";
  }
}

} // namespace

void write_reply(const reply_form& form, const outcome& x, std::string& out) {
  if (form.language == dialect::binary)
    return write_binary_reply(form, x, out);
  // A client that reads no reply would take an error for that of a later
  // command.
  if (form.language == dialect::text && form.is_quiet)
    return;
  if (x.what >= status::too_large)
    return write_text_error(x, out);
  switch (form.what) {
    case action::item:
      if (form.language == dialect::meta)
        write_meta_reply(form, x, out);
      else if (form.operation_kind == operation::kind::get)
        write_text_value(form, x, out);
      else
        out.append(text_result(form.operation_kind, x)).append("\r\n");
      break;
    case action::end_of_keys:
      out += "END\r\n";
      break;
    case action::version:
      out.append("VERSION ").append(x.value).append("\r\n");
      break;
    case action::no_operation:
      out += "MN\r\n";
      break;
    case action::log_in:
      out += "STORED\r\n";
      break;
    case action::quit:
      break;
    default:
      out += "OK\r\n";
  }
}

void write_statistics(const reply_form& form, const statistics& lines,
                      std::string& out) {
  auto is_binary = form.language == dialect::binary;
  for (const auto& [name, value] : lines)
    if (is_binary)
      write_binary_statistic(form, name, value, out);
    else
      out.append("STAT ").append(name).append(" ").append(value).append("\r\n");
  if (is_binary)
    write_binary_statistic(form, {}, {}, out);
  else
    out += "END\r\n";
}

} // namespace covey::core::memcached
