// Records of a JSON document that is not one record a line.

#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

namespace covey::client {

/// Takes apart an array of objects, or objects that are spread over lines, as
/// programs print them for people. Whether each is JSON is not its business.
class record_splitter {
public:
  /// With the text of one, and the line that it begins in.
  using consumer = std::function<void(std::string_view, uint64_t)>;

  /// True if a file whose first line this is has to be taken apart.
  static bool is_for(std::string_view first_line);

  /// The next line, without its end.
  void take(std::string_view line, uint64_t number, const consumer& out);
  /// False if the file has ended in the middle of something.
  bool at_end() const {
    return depth_ == 0 && !in_array_ && text_.empty();
  }
  /// Of the record that is not complete yet.
  size_t bytes() const {
    return text_.size();
  }

private:
  void flush(const consumer& out);

  bool in_array_ = false;
  /// Of objects and arrays within a record.
  size_t depth_ = 0;
  bool in_string_ = false;
  bool escaped_ = false;
  std::string text_;
  uint64_t begins_in_ = 0;
};

} // namespace covey::client
