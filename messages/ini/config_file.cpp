#include "covey/messages/ini/config_file.hpp"

#include "covey/messages/ini/text_file.hpp"

#include <caf/detail/parser/read_ini.hpp>
#include <caf/parser_state.hpp>
#include <caf/string_view.hpp>
#include <caf/timestamp.hpp>
#include <caf/uri.hpp>

#include <algorithm>
#include <cctype>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <utility>

namespace covey::ini {

namespace {

constexpr size_t max_file_size = 1048576;

/// CAF's parser is recursive. A keyspace's name can have 63 dots.
constexpr int max_depth = 80;
/// Every entry has a copy of its section's name.
constexpr size_t max_section_name = 256;

/// Thrown by the consumers, which have no other way to stop the parser.
struct limit_exceeded {
  const char* problem;
};

int one_deeper(int depth) {
  if (depth >= max_depth)
    throw limit_exceeded{"brackets, braces or dots are nested too deeply; "
                         "write sections as [a.b] and lists as [\"text\"]"};
  return depth + 1;
}

using parse_state = caf::string_parser_state;

knob_value convert(int64_t x) {
  return x;
}

knob_value convert(bool x) {
  return x;
}

knob_value convert(std::string x) {
  return knob_value{std::move(x)};
}

knob_value convert(double) {
  return foreign_value{"a fraction"};
}

knob_value convert(caf::timespan) {
  return foreign_value{"a duration with a unit"};
}

knob_value convert(caf::atom_value) {
  return foreign_value{"a word in single quotes"};
}

knob_value convert(const caf::uri&) {
  return foreign_value{"a URI"};
}

/// Takes maps apart that stand where no section can.
struct map_consumer {
  knob_value* target;
  int depth;

  map_consumer begin_map() {
    return {nullptr, one_deeper(depth)};
  }

  map_consumer begin_list() {
    return begin_map();
  }

  void end_map() {
    if (target != nullptr)
      *target = foreign_value{"a group in braces"};
  }

  void end_list() {
    // Part of a map that is refused as a whole.
  }

  void key(const std::string&) {
    // Likewise.
  }

  template <class T>
  void value(T&&) {
    // Likewise.
  }
};

/// Collects a list of texts; anything else in it makes all of it foreign.
class list_consumer {
public:
  list_consumer(knob_value* target, int depth)
    : target_(target), depth_(depth) {
    // nop
  }

  list_consumer begin_list() {
    foreign_ = true;
    return {nullptr, one_deeper(depth_)};
  }

  map_consumer begin_map() {
    foreign_ = true;
    return {nullptr, one_deeper(depth_)};
  }

  void end_list() {
    if (target_ == nullptr)
      return;
    if (foreign_)
      *target_ = foreign_value{"a list with non-string elements"};
    else
      *target_ = std::move(texts_);
  }

  template <class T>
  void value(T&& x) {
    if constexpr (std::is_same_v<std::decay_t<T>, std::string>)
      texts_.emplace_back(std::forward<T>(x));
    else
      foreign_ = true;
  }

private:
  knob_value* target_;
  int depth_;
  bool foreign_ = false;
  text_list texts_;
};

/// Takes a single value.
struct value_consumer {
  knob_value result = foreign_value{"not a value"};

  list_consumer begin_list() {
    return {&result, 1};
  }

  map_consumer begin_map() {
    return {&result, 1};
  }

  template <class T>
  void value(T&& x) {
    result = convert(std::forward<T>(x));
  }
};

/// The line of the last word that the parser has read. The parser's own count
/// is off by one at the start of the file and at the end of a line.
class line_counter {
public:
  line_counter(const parse_state& ps, std::string_view text)
    : ps_(ps), text_(text) {}

  int line() {
    auto read = text_.substr(0, static_cast<size_t>(ps_.i - text_.data()));
    for (auto end = read.find_last_not_of(" \t\n") + 1; counted_ < end;
         ++counted_)
      line_ += text_[counted_] == '\n' ? 1 : 0;
    return line_;
  }

private:
  const parse_state& ps_;
  std::string_view text_;
  size_t counted_ = 0;
  int line_ = 1;
};

/// Collects the entries of a section and of those inside it. Entries whose
/// list is still being read live in `out`, hence the indirection by index.
class section_consumer {
public:
  section_consumer(file_content& out, line_counter& lines, std::string name,
                   int depth)
    : out_(out), lines_(lines), name_(std::move(name)), depth_(depth) {
    // nop
  }

  void key(std::string x) {
    key_ = std::move(x);
    line_ = lines_.line();
  }

  section_consumer begin_map() {
    // The grammar calls what stands before any section "global".
    auto top = name_.empty() && key_ == "global";
    auto name = top ? "" : name_.empty() ? key_ : name_ + "." + key_;
    if (name.size() > max_section_name)
      throw limit_exceeded{"the name of the section is too long; shorten it"};
    if (!top)
      out_.sections.push_back({name, line_});
    return {out_, lines_, std::move(name), one_deeper(depth_)};
  }

  list_consumer begin_list() {
    // A list holds no keys, so that nothing moves this entry meanwhile.
    out_.entries.push_back({name_, key_, text_list{}, line_});
    return {&out_.entries.back().value, one_deeper(depth_)};
  }

  void end_map() {
    // Entries are in `out_` already.
  }

  template <class T>
  void value(T&& x) {
    out_.entries.push_back({name_, key_, convert(std::forward<T>(x)), line_});
  }

private:
  file_content& out_;
  line_counter& lines_;
  std::string name_;
  int depth_;
  std::string key_;
  int line_ = 0;
};

/// Without a byte-order mark, and with LF in place of CRLF and CR.
std::string with_unix_lines(std::string_view text) {
  text = without_byte_order_mark(text);
  std::string result;
  result.reserve(text.size());
  for (size_t i = 0; i < text.size(); ++i)
    if (text[i] != '\r')
      result += text[i];
    else if (text.substr(i + 1, 1) != "\n")
      result += '\n';
  return result;
}

/// The length of the quoted text or comment that `text` starts with, or 0.
size_t verbatim_length(std::string_view text) {
  if (text.front() == ';')
    return std::min(text.find('\n'), text.size());
  if (text.front() != '"')
    return 0;
  auto is_escaped = false;
  size_t i = 1;
  for (; i < text.size() && text[i] != '\n'; ++i) {
    if (text[i] == '"' && !is_escaped)
      return i + 1;
    is_escaped = !is_escaped && text[i] == '\\';
  }
  return i;
}

/// The length of the sign and zeros that `text` starts with, if a further digit
/// follows at least one zero; otherwise 0. CAF would read the number as octal.
size_t zero_prefix_length(std::string_view text) {
  size_t sign = text.substr(0, 1).find_first_of("+-") == 0 ? 1 : 0;
  auto length = sign;
  while (length + 1 < text.size() && text[length] == '0'
         && std::isdigit(static_cast<unsigned char>(text[length + 1])) != 0)
    ++length;
  return length > sign ? length : 0;
}

/// Outside quotes and comments, turns no-break spaces, as copied from web
/// pages, into spaces, writes values such as True in lower case, and removes
/// leading zeros from numbers.
std::string with_plain_spelling(std::string_view text) {
  std::string result;
  auto expects_value = false;
  while (!text.empty()) {
    auto length = std::max<size_t>(verbatim_length(text), 1);
    auto token = text.substr(0, length);
    if (text.substr(0, no_break_space.size()) == no_break_space) {
      length = no_break_space.size();
      token = " ";
    } else if (expects_value) {
      auto word = text.substr(0, text.find_first_not_of("AEFLRSTUaeflrstu"));
      if (auto flag = parse_boolean(word)) {
        length = word.size();
        token = *flag ? "true" : "false";
      } else if (auto zeros = zero_prefix_length(text); zeros > 0) {
        length = zeros;
        token = text.front() == '-' ? "-" : "";
      }
    }
    if (token != " " && token != "\t")
      expects_value = token == "=";
    result += token;
    text.remove_prefix(length);
  }
  return result;
}

bool is_utf16(std::string_view text) {
  auto mark = text.substr(0, 2);
  return mark == "\xff\xfe" || mark == "\xfe\xff";
}

std::string line_of(size_t position, std::string_view text) {
  auto before = text.substr(0, position);
  return "line "
         + std::to_string(1 + std::count(before.begin(), before.end(), '\n'))
         + ": ";
}

/// Where the parser stops is often not where the mistake is. Empty: none of
/// those that people make.
std::string known_mistake(size_t position, std::string_view text) {
  auto begin = position == 0 ? 0 : text.rfind('\n', position - 1) + 1;
  auto line = text.substr(begin, text.find('\n', begin) - begin);
  // Double and single quotation marks of word processors, in UTF-8.
  if (auto curly = line.find("\xe2\x80");
      curly != std::string_view::npos && line.size() > curly + 2
      && line[curly + 2] >= '\x98' && line[curly + 2] <= '\x9f')
    return line_of(begin, text)
           + "found a curly quotation mark; use straight double quotes: \"";
  auto first = line.find_first_not_of(" \t");
  if (first != std::string_view::npos && line[first] == '['
      && line.find(']') == std::string_view::npos)
    return line_of(begin, text)
           + "the section header is missing its closing ']'";
  auto equals = line.find('=');
  auto value = equals == std::string_view::npos ? std::string_view{}
                                                : line.substr(equals + 1);
  auto digits = value.find_first_not_of(" \t");
  auto end = digits == std::string_view::npos
               ? digits
               : value.find_first_not_of("0123456789", digits);
  if (end != std::string_view::npos && end > digits
      && std::isalpha(static_cast<unsigned char>(value[end])) != 0)
    return line_of(begin, text)
           + "remove the unit, and convert the number to the unit in the "
             "setting's name";
  // A list that goes on into another entry was not ended.
  auto list = text.substr(0, begin).rfind('[');
  if (list != std::string_view::npos
      && text.substr(list, position - list).find(']') == std::string_view::npos
      && text.substr(0, list).find_last_not_of(" \t") != std::string_view::npos
      && text[text.substr(0, list).find_last_not_of(" \t")] == '=')
    return line_of(list, text) + "the list is missing its closing ']'";
  return {};
}

std::string explain(const parse_state& ps, std::string_view text) {
  auto position = static_cast<size_t>(ps.i - text.data());
  if (auto mistake = known_mistake(position, text); !mistake.empty())
    return mistake;
  // The state's own column is one too high from the second line on, and its
  // line is one too high at the end of a line.
  auto c = ps.current();
  auto before = text.substr(0, static_cast<size_t>(ps.i - text.data()));
  auto line
    = std::to_string(1 + std::count(before.begin(), before.end(), '\n'));
  auto column = before.size() - (before.rfind('\n') + 1) + 1;
  std::string what;
  if (ps.i == ps.e)
    what = "unexpected end of file";
  else if (c == '\n')
    what = "unexpected end of line";
  else if (ps.code == caf::pec::integer_overflow)
    what = "the number is too large";
  else if (c == '#')
    what = "unexpected '#'; comments start with ';'";
  else if (std::isprint(static_cast<unsigned char>(c)) == 0 && c != '\t')
    what = "unexpected non-ASCII or control character in column "
           + std::to_string(column)
           + ", which may be invisible; retype the line";
  else
    what = std::string{"unexpected '"} + c + "' in column "
           + std::to_string(column)
           + R"(; write key = 1, key = true, key = "text" or key = ["text"])";
  return "line " + line + ": " + what;
}

} // namespace

file_content parse_config_text(std::string_view as_saved) {
  file_content result;
  if (as_saved.size() > max_file_size) {
    result.error = "is larger than 1 MB; check that it is a configuration file";
    return result;
  }
  if (is_utf16(as_saved)) {
    result.error = "is in UTF-16 (\"Unicode\"): save it as UTF-8";
    return result;
  }
  const auto text = with_plain_spelling(with_unix_lines(as_saved));
  if (text.find('\0') != std::string_view::npos) {
    result.error = "contains a NUL byte; check that it is a configuration file";
    return result;
  }
  parse_state ps{text.data(), text.data() + text.size()};
  line_counter lines{ps, text};
  try {
    caf::detail::parser::read_ini(ps, section_consumer{result, lines, "", 0});
  } catch (const limit_exceeded& x) {
    result.error = "line " + std::to_string(lines.line()) + ": " + x.problem;
    return result;
  }
  if (ps.code != caf::pec::success)
    result.error = explain(ps, text);
  return result;
}

file_content read_config_file(const std::string& path) {
  file_content result;
  std::error_code code;
  auto status = std::filesystem::status(path, code);
  if (!std::filesystem::exists(status)) {
    result.error
      = "cannot be opened: " + (code ? code.message() : std::strerror(ENOENT));
    return result;
  }
  if (std::filesystem::is_directory(status)) {
    result.error = "is a directory, not a file";
    return result;
  }
  std::ifstream in{path, std::ios::binary};
  std::string text(max_file_size + 1, '\0');
  in.read(text.data(), static_cast<std::streamsize>(text.size()));
  if (!in.eof() && in.fail()) {
    result.error = std::string{"cannot be read: "} + std::strerror(errno);
    return result;
  }
  text.resize(static_cast<size_t>(in.gcount()));
  return parse_config_text(text);
}

knob_value parse_config_value(std::string_view as_given) {
  std::string text{as_given.substr(
    std::min(as_given.find_first_not_of(" \t"), as_given.size()))};
  if (auto zeros = zero_prefix_length(text); zeros > 0)
    text.replace(0, zeros, text.front() == '-' ? "-" : "");
  parse_state ps{text.data(), text.data() + text.size()};
  value_consumer consumer;
  try {
    caf::detail::parser::read_ini_value(ps, consumer);
  } catch (const limit_exceeded&) {
    return foreign_value{"nested too deeply"};
  }
  if (ps.code != caf::pec::success)
    return foreign_value{"not a value"};
  return std::move(consumer.result);
}

} // namespace covey::ini
