#include "covey/core/memcached/text_parser.hpp"

#include "covey/core/memcached/meta_protocol.hpp"
#include "covey/core/memcached/words.hpp"

#include <utility>

namespace covey::core::memcached {

namespace {

using text_kind = operation::kind;

constexpr size_t max_command_line_bytes = 2048;
constexpr std::string_view bad_expiry = "invalid exptime argument";

/// The words after the name of a command.
struct text_arguments {
  explicit text_arguments(std::string_view line) {
    for (auto word = take_word(line); !word.empty() && count < words.size();
         word = take_word(line))
      words[count++] = word;
    has_noreply = count > 0 && words[count - 1] == "noreply";
  }

  /// Refuses the command unless it has a key, `needed` words in all, and at
  /// most one more.
  bool start(size_t needed, command& out) const {
    if (count != needed && count != needed + 1) {
      out.refuse(status::unknown_command);
      return false;
    }
    out.is_quiet = has_noreply;
    out.key = words[0];
    if (out.key.size() > max_key_bytes)
      out.refuse(status::invalid, bad_format);
    return out.what != action::refuse;
  }

  /// One more than any command has.
  std::array<std::string_view, 7> words;
  size_t count = 0;
  bool has_noreply = false;
};

/// The arguments that follow the name of a command.
enum class text_syntax : uint8_t {
  keys,
  store,
  remove,
  delta,
  touch,
  flush,
  verbosity,
  statistics,
  version,
  quit,
};

struct text_command {
  std::string_view name;
  text_syntax syntax;
  text_kind kind = text_kind::get;
};

constexpr text_command text_commands[] = {
  {"get", text_syntax::keys},
  {"gets", text_syntax::keys},
  {"gat", text_syntax::keys},
  {"gats", text_syntax::keys},
  {"set", text_syntax::store, text_kind::set},
  {"add", text_syntax::store, text_kind::add},
  {"replace", text_syntax::store, text_kind::replace},
  {"append", text_syntax::store, text_kind::append},
  {"prepend", text_syntax::store, text_kind::prepend},
  {"cas", text_syntax::store, text_kind::set},
  {"incr", text_syntax::delta, text_kind::increment},
  {"decr", text_syntax::delta, text_kind::decrement},
  {"touch", text_syntax::touch, text_kind::touch},
  {"delete", text_syntax::remove, text_kind::remove},
  {"flush_all", text_syntax::flush},
  {"stats", text_syntax::statistics},
  {"version", text_syntax::version},
  {"verbosity", text_syntax::verbosity},
  {"quit", text_syntax::quit},
};

const text_command* find_text_command(std::string_view name) {
  for (const auto& x : text_commands)
    if (x.name == name)
      return &x;
  return nullptr;
}

/// Returns the size of the data block, if one follows.
std::optional<size_t> parse_store(const text_arguments& xs, bool has_cas,
                                  command& out) {
  if (!xs.start(has_cas ? 5 : 4, out))
    return std::nullopt;
  int32_t size = 0;
  if (read_number(xs.words[1], out.op.flags)
      && read_expiry(xs.words[2], out.op.ttl) && read_number(xs.words[3], size)
      && size >= 0
      && (!has_cas || read_number(xs.words[4], out.op.cas.emplace())))
    return size;
  out.refuse(status::invalid, bad_format);
  return std::nullopt;
}

void parse_delete(const text_arguments& xs, command& out) {
  if (!xs.start(xs.count > 2 ? 2 : 1, out))
    return;
  out.is_quiet = xs.has_noreply && xs.count > 1;
  // Old clients send a hold time of 0.
  auto others = xs.count - 1 - (out.is_quiet ? 1 : 0);
  if (others > 1 || (others == 1 && xs.words[1] != "0"))
    out.refuse(status::invalid,
               "bad command line format.  Usage: delete <key> [noreply]");
}

void parse_flush(const text_arguments& xs, command& out) {
  out.what = action::flush;
  if (xs.count > 2)
    return out.refuse(status::unknown_command);
  out.is_quiet = xs.has_noreply;
  if (xs.count > (xs.has_noreply ? 1U : 0U)
      && !read_expiry(xs.words[0], out.op.ttl))
    out.refuse(status::invalid, bad_expiry);
}

/// Any command but a get. Returns the size of the data block, if one follows.
std::optional<size_t> parse_arguments(const text_command& known,
                                      const text_arguments& xs, command& out) {
  out.op.what = known.kind;
  switch (known.syntax) {
    case text_syntax::keys:
      break;
    case text_syntax::store:
      return parse_store(xs, known.name == "cas", out);
    case text_syntax::remove:
      parse_delete(xs, out);
      break;
    case text_syntax::delta:
      if (xs.start(2, out) && !read_number(xs.words[1], out.op.delta))
        out.refuse(status::invalid, "invalid numeric delta argument");
      break;
    case text_syntax::touch:
      out.op.returns_value = false;
      if (xs.start(2, out) && !read_expiry(xs.words[1], out.op.ttl))
        out.refuse(status::invalid, bad_expiry);
      break;
    case text_syntax::flush:
      parse_flush(xs, out);
      break;
    case text_syntax::verbosity:
      out.what = action::verbosity;
      if (uint32_t level = 0; xs.start(1, out) && !read_number(out.key, level))
        out.refuse(status::invalid, bad_format);
      break;
    case text_syntax::statistics:
      out.what = action::statistics;
      out.key = xs.words[0];
      break;
    case text_syntax::version:
      out.what = action::version;
      break;
    case text_syntax::quit:
      out.what = action::quit;
      out.closes = true;
      break;
  }
  return std::nullopt;
}

/// Takes the next key of a get from `input`, or the end of the line.
void parse_next_key(std::string_view& input, parser_state& state,
                    command& out) {
  auto& keys = *state.keys;
  auto rest = input.substr(0, keys.bytes - 1);
  if (!rest.empty() && rest.back() == '\r')
    rest.remove_suffix(1);
  auto size_before = rest.size();
  out.key = take_word(rest);
  out.shows_cas = keys.shows_cas;
  out.op.ttl = keys.ttl;
  auto used = out.key.empty() ? keys.bytes : size_before - rest.size();
  input.remove_prefix(used);
  keys.bytes -= used;
  if (!out.key.empty())
    return;
  out.what = action::end_of_keys;
  state.keys.reset();
}

/// `line` follows the name. Returns it from the first key on if it has several.
std::optional<std::string_view> parse_get(std::string_view name,
                                          std::string_view line, command& out) {
  out.shows_cas = name.back() == 's';
  if (line.find_first_not_of(' ') == std::string_view::npos)
    out.refuse(status::unknown_command);
  else if (name[1] == 'a' && !read_expiry(take_word(line), out.op.ttl))
    out.refuse(status::invalid, bad_expiry);
  size_t count = 0;
  for (auto rest = line; out.what != action::refuse; ++count) {
    auto key = take_word(rest);
    if (key.empty())
      break;
    if (key.size() > max_key_bytes)
      out.refuse(status::invalid, bad_format);
    out.key = key;
  }
  out.is_only_key = count == 1;
  if (out.what == action::refuse || out.is_only_key)
    return std::nullopt;
  return line;
}

/// `input` starts with the data block. False if that is not whole yet.
bool parse_data(std::string_view& input, size_t size, parser_state& state,
                const parser_limits& limits, command& out) {
  if (out.what == action::refuse || size > limits.value_bytes) {
    state.bytes_to_skip = size + 2;
    if (out.what == action::refuse)
      return true;
    // A reader must not find the value that this command was to replace.
    if (out.op.what == text_kind::set && !out.op.cas)
      out.op.what = text_kind::discard;
    else
      out.refuse(status::too_large);
    return true;
  }
  if (input.size() < size + 2)
    return false;
  out.op.value = input.substr(0, size);
  if (input.substr(size, 2) != "\r\n")
    out.refuse(status::invalid, "bad data chunk");
  input.remove_prefix(size + 2);
  return true;
}

/// The text protocol sends "USER PASSWORD" as the value of any key.
void convert_to_login(command& out) {
  out.what = action::log_in;
  out.is_quiet = false;
  out.key = take_word(out.op.value);
  if (out.op.value.size() < 2)
    out.refuse(status::invalid, "bad authentication token format");
  else
    out.op.value.remove_prefix(1);
}

bool is_get(const text_command* x) {
  return x != nullptr && x->syntax == text_syntax::keys;
}

/// Whether a line that starts like this may be longer than the usual limit.
bool may_be_long(std::string_view line) {
  line = line.substr(0, max_command_line_bytes);
  return is_get(find_text_command(take_word(line)));
}

/// A web page can make a browser send a request here. Its body must not run.
/// `words` is the rest of a line after its first word.
bool is_http_request(std::string_view words) {
  return words.substr(words.rfind(' ') + 1, 5) == "HTTP/";
}

} // namespace

std::vector<std::string_view> text_command_names() {
  std::vector<std::string_view> result;
  for (const auto& x : text_commands)
    result.push_back(x.name);
  return result;
}

bool parse_text(std::string_view& input, parser_state& state,
                const parser_limits& limits, command& out) {
  if (state.keys) {
    parse_next_key(input, state, out);
    return true;
  }
  auto end = input.find('\n', std::exchange(state.searched_bytes, 0));
  if (auto size = std::min(end, input.size());
      size > max_command_line_bytes
      && (size > limits.line_bytes || !may_be_long(input))) {
    out.refuse(status::invalid, "line is too long");
    out.closes = true;
    input = {};
    return true;
  }
  if (end == std::string_view::npos) {
    state.searched_bytes = input.size();
    return false;
  }
  auto line
    = input.substr(0, end > 0 && input[end - 1] == '\r' ? end - 1 : end);
  auto rest = input.substr(end + 1);
  auto name = take_word(line);
  std::optional<size_t> data_size;
  const auto* known = find_text_command(name);
  if (is_get(known)) {
    if (auto keys = parse_get(name, line, out)) {
      auto start = static_cast<size_t>(keys->data() - input.data());
      state.keys = {end + 1 - start, out.shows_cas, out.op.ttl};
      input.remove_prefix(start);
      parse_next_key(input, state, out);
      return true;
    }
  } else if (known != nullptr) {
    data_size = parse_arguments(*known, text_arguments{line}, out);
  } else if (name.size() == 2 && name.front() == 'm') {
    data_size = parse_meta(name.back(), line, out);
  } else if (is_http_request(line)) {
    out.refuse(status::invalid,
               "this port serves the Memcached protocol, not HTTP");
    out.closes = true;
    rest = {};
  } else {
    out.refuse(status::unknown_command);
  }
  if (data_size && !parse_data(rest, *data_size, state, limits, out))
    return false;
  if (limits.needs_login && name == "set" && out.what == action::item)
    convert_to_login(out);
  input = rest;
  return true;
}

} // namespace covey::core::memcached
