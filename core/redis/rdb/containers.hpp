// The encodings that hold many elements in one string.

#pragma once

#include "covey/core/base/bytes.hpp"

namespace covey::core::rdb {

enum class container : uint8_t { ziplist, listpack, intset, zipmap };

class container_reader {
public:
  /// `bytes` must outlive the reader.
  container_reader(container format, std::string_view bytes);

  /// False at the end, and once the container has turned out to be malformed.
  bool has_next() const {
    return is_valid_ && in_.ok() && in_.remaining() > 0;
  }
  /// Integers are returned in decimal. Reading past the end is a failure.
  std::string next();
  /// Fails unless the next element is an integer. Negative ones wrap around.
  uint64_t next_integer();
  void fail() {
    is_valid_ = false;
  }
  /// Whether all elements have been read and were well formed.
  bool done() const {
    return is_valid_ && in_.done()
           && (declared_ == unknown_count || declared_ == read_);
  }

private:
  static constexpr uint64_t unknown_count = UINT64_MAX;

  std::string integer_of(size_t bytes);
  std::string next_in_ziplist();
  std::string next_in_listpack();
  std::string next_in_zipmap();

  container format_;
  /// Without header and terminator.
  byte_reader in_;
  /// Of an intset's elements.
  uint64_t width_ = 0;
  uint64_t declared_ = 0;
  uint64_t read_ = 0;
  bool is_valid_ = true;
};

class listpack_writer {
public:
  void add(std::string_view text);
  void add_integer(uint64_t x);
  std::string finish() const;

private:
  /// Completes the element that starts at `start`.
  void end_element(size_t start);

  std::string elements_;
  uint64_t count_ = 0;
};

} // namespace covey::core::rdb
