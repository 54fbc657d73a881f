// The input of an import, if it is an RDB file or an append-only file.

#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

namespace covey::client {

class rdb_source {
public:
  /// Does not own `fd`. Reads just enough to recognize the format.
  explicit rdb_source(int fd);

  bool is_rdb() const;
  /// A regular file that begins with commands.
  bool is_append_only() const;
  /// What the constructor has read.
  const std::string& head() const {
    return head_;
  }
  /// The next bytes, beginning with `head`. Empty at the end, after an
  /// interrupt, or with an `error`. Calls `while_waiting` at least every 200
  /// ms.
  std::string_view next(const std::function<void()>& while_waiting);
  /// Whether the input is a regular file, which can be read twice.
  bool can_rewind() const {
    return after_head_ >= 0;
  }
  void rewind();
  /// An errno value, or 0.
  int error() const {
    return error_;
  }

private:
  std::string_view read(size_t most,
                        const std::function<void()>& while_waiting);

  int fd_;
  std::string head_;
  bool is_at_head_ = true;
  int64_t after_head_ = -1;
  std::string buffer_;
  int error_ = 0;
};

} // namespace covey::client
