// The commands of an append-only file or of a replication stream.

#pragma once

#include "covey/core/redis/migration/translation.hpp"
#include "covey/core/redis/resp_parser.hpp"

#include <optional>

namespace covey::core::migration {

struct source_command {
  /// Not empty.
  command words;
  /// The offset of the byte after it.
  uint64_t end = 0;
  /// `words` has only its beginning.
  bool is_too_large = false;
};

class command_reader {
public:
  /// `offset` is that of the first byte.
  explicit command_reader(uint64_t offset);

  void feed(std::string_view bytes);
  /// Nothing if more bytes are needed, or if the input `is_damaged`.
  std::optional<source_command> next();
  bool is_damaged() const {
    return is_damaged_;
  }
  /// The end of the last complete command or annotation.
  uint64_t offset() const {
    return offset_;
  }

private:
  /// Returns true if a command begins at the front of `in`.
  bool skip_annotations(std::string_view& in);

  resp_parser parser_;
  std::string buffer_;
  /// Of `buffer_`.
  size_t used_ = 0;
  /// The offset of the end of `buffer_`.
  uint64_t fed_;
  uint64_t offset_;
  bool is_in_command_ = false;
  bool is_damaged_ = false;
};

} // namespace covey::core::migration
