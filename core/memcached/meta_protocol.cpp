#include "covey/core/memcached/meta_protocol.hpp"

#include "covey/core/base/base64.hpp"
#include "covey/core/memcached/words.hpp"

#include <bitset>

namespace covey::core::memcached {

namespace {

using meta_kind = operation::kind;

constexpr size_t max_opaque_bytes = 32;

/// Returns the error, or nothing.
std::string_view read_meta_flag(std::string_view word, char& mode,
                                command& out) {
  auto& op = out.op;
  auto argument = word.substr(1);
  auto check = [](bool is_valid,
                  std::string_view error = "bad token in command line format") {
    return is_valid ? std::string_view{} : error;
  };
  switch (word.front()) {
    case 'b':
      out.decoded_key = base64_decode(out.key).value_or("");
      return check(!out.decoded_key.empty(), "error decoding key");
    case 'N':
      return check(read_expiry(argument, op.create_ttl));
    case 'T':
      return check(read_expiry(argument, op.ttl));
    case 'R':
      return check(read_expiry(argument, op.refill_ttl));
    case 'C':
      return check(read_number(argument, op.cas.emplace()));
    case 'F':
      return check(read_number(argument, op.flags), bad_format);
    case 'J':
      return check(read_number(argument, op.initial),
                   "invalid numeric initial value");
    case 'D':
      return check(read_number(argument, op.delta),
                   "invalid numeric delta value");
    case 'M':
      mode = word.back();
      return check(argument.size() == 1, "incorrect length for M token");
    case 'O':
      return check(word.size() <= max_opaque_bytes, "opaque token too long");
    case 'v':
      op.returns_value = true;
      return {};
    case 'u':
      op.is_peek = true;
      return {};
    case 'I':
      op.invalidates = true;
      return {};
    case 'q':
      out.is_quiet = true;
      return {};
    default:
      // These only shape the reply, or are meant for proxies.
      return check(std::string_view{"cfhklstLP"}.find(word.front())
                     != std::string_view::npos,
                   "invalid flag");
  }
}

std::string_view read_meta_flags(char& mode, command& out) {
  std::bitset<256> seen;
  auto rest = out.flags;
  for (auto word = take_word(rest); !word.empty(); word = take_word(rest)) {
    auto letter = static_cast<uint8_t>(word.front());
    if (seen[letter])
      return "duplicate flag";
    seen.set(letter);
    if (auto error = read_meta_flag(word, mode, out); !error.empty())
      return error;
  }
  return {};
}

/// Nothing if the command has no such mode.
std::optional<meta_kind> kind_of_meta(char letter, char mode) {
  if (letter == 'g' || letter == 'd')
    return letter == 'g' ? meta_kind::get : meta_kind::remove;
  if (letter == 'a' && (mode == 0 || mode == 'I' || mode == '+'))
    return meta_kind::increment;
  if (letter == 'a')
    return mode == 'D' || mode == '-' ? std::optional{meta_kind::decrement}
                                      : std::nullopt;
  switch (mode) {
    case 0:
    case 'S':
      return meta_kind::set;
    case 'E':
      return meta_kind::add;
    case 'R':
      return meta_kind::replace;
    case 'A':
      return meta_kind::append;
    case 'P':
      return meta_kind::prepend;
    default:
      return std::nullopt;
  }
}

/// The flags that report on the item, by command.
std::string_view reported_flags(meta_kind kind, status result) {
  switch (kind) {
    case meta_kind::get:
      return result == status::ok ? "cfhlst" : "";
    case meta_kind::increment:
    case meta_kind::decrement:
      return result == status::ok ? "ct" : "";
    case meta_kind::remove:
      return "";
    default:
      return "c";
  }
}

int64_t reported_number(char flag, const outcome& x, bool is_ttl_set) {
  switch (flag) {
    case 'c':
      return static_cast<int64_t>(x.cas);
    case 'f':
      return x.flags;
    case 'h':
      return x.was_read ? 1 : 0;
    case 'l':
      return x.idle_s;
    case 's':
      return static_cast<int64_t>(x.size);
    default:
      return is_ttl_set ? x.ttl_s : x.previous_ttl_s;
  }
}

bool has_meta_flag(std::string_view flags, char letter) {
  for (auto word = take_word(flags); !word.empty(); word = take_word(flags))
    if (word.front() == letter)
      return true;
  return false;
}

void write_meta_flags(const reply_form& form, const outcome& x,
                      std::string& out) {
  auto reported = reported_flags(form.operation_kind, x.what);
  // Flags take effect in the order in which they were sent.
  auto is_ttl_set = false;
  auto rest = form.flags;
  for (auto word = take_word(rest); !word.empty(); word = take_word(rest)) {
    auto letter = word.front();
    is_ttl_set = is_ttl_set || letter == 'T' || letter == 'N';
    if (letter == 'O') {
      out.append(" ").append(word);
    } else if (letter == 'k') {
      out.append(" k").append(form.key);
      out += has_meta_flag(form.flags, 'b') ? " b" : "";
    } else if (reported.find(letter) != std::string_view::npos) {
      out.append({' ', letter});
      append_number(reported_number(letter, x, is_ttl_set), out);
    }
  }
  out += x.has_lost ? " Z" : "";
  out += x.is_stale ? " X" : "";
  out += x.has_won ? " W" : "";
}

} // namespace

std::optional<size_t> parse_meta(char letter, std::string_view line,
                                 command& out) {
  out.language = dialect::meta;
  out.key = take_word(line);
  if (letter == 'n') {
    out.what = action::no_operation;
    return std::nullopt;
  }
  if (out.key.empty() || meta_letters.find(letter) == std::string_view::npos) {
    out.refuse(status::unknown_command);
    return std::nullopt;
  }
  int32_t size = 0;
  if (out.key.size() > max_key_bytes
      || (letter == 's' && (!read_number(take_word(line), size) || size < 0))) {
    out.refuse(status::invalid, bad_format);
    return std::nullopt;
  }
  out.flags = line;
  out.op.returns_value = false;
  out.op.may_win = true;
  char mode = 0;
  auto error = read_meta_flags(mode, out);
  if (!error.empty())
    out.refuse(status::invalid, letter == 'g' || letter == 's'
                                  ? error
                                  : "invalid or duplicate flag");
  else if (auto kind = kind_of_meta(letter, mode))
    out.op.what = *kind;
  else
    out.refuse(status::invalid, letter == 's' ? "invalid mode for ms M token"
                                              : "invalid mode for ma M token");
  return letter == 's' ? std::optional<size_t>{size} : std::nullopt;
}

void write_meta_reply(const reply_form& form, const outcome& x,
                      std::string& out) {
  auto kind = form.operation_kind;
  auto is_get = kind == meta_kind::get;
  if (form.is_quiet && x.what == (is_get ? status::not_found : status::ok))
    return;
  auto has_value = x.what == status::ok
                   && (is_get || kind == meta_kind::increment
                       || kind == meta_kind::decrement)
                   && has_meta_flag(form.flags, 'v');
  if (has_value)
    append_number(x.size, out += "VA ");
  else if (x.what == status::not_found)
    out += is_get ? "EN" : "NF";
  else
    out += x.what == status::ok ? "HD" : x.what == status::exists ? "EX" : "NS";
  write_meta_flags(form, x, out);
  out += "\r\n";
  if (has_value)
    out.append(x.value).append("\r\n");
}

} // namespace covey::core::memcached
