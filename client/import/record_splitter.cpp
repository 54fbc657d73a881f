#include "covey/client/import/record_splitter.hpp"

namespace covey::client {

namespace {

constexpr std::string_view blanks = " \t\r";

} // namespace

bool record_splitter::is_for(std::string_view first_line) {
  auto begin = first_line.find_first_not_of(blanks);
  if (begin == std::string_view::npos)
    return false;
  return first_line[begin] == '['
         || first_line.substr(begin,
                              first_line.find_last_not_of(blanks) - begin + 1)
              == "{";
}

void record_splitter::flush(const consumer& out) {
  if (text_.find_first_not_of(blanks) != std::string::npos)
    out(text_, begins_in_);
  text_.clear();
}

void record_splitter::take(std::string_view line, uint64_t number,
                           const consumer& out) {
  for (char c : line) {
    if (in_string_) {
      text_ += c;
      in_string_ = escaped_ || c != '"';
      escaped_ = !escaped_ && c == '\\';
      continue;
    }
    if (depth_ == 0) {
      if (c == '[' && !in_array_) {
        in_array_ = true;
        continue;
      }
      if (c == ',' || c == ']') {
        in_array_ = in_array_ && c == ',';
        flush(out);
        continue;
      }
      if (text_.empty() && blanks.find(c) != std::string_view::npos)
        continue;
    }
    if (text_.empty())
      begins_in_ = number;
    text_ += c;
    in_string_ = c == '"';
    if (c == '{' || c == '[')
      ++depth_;
    if ((c == '}' || c == ']') && depth_ > 0 && --depth_ == 0)
      flush(out);
  }
  if (!text_.empty())
    text_ += ' ';
  if (depth_ == 0 && !in_string_)
    flush(out);
}

} // namespace covey::client
