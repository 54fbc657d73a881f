// The file of writes that were acknowledged: a line for each, with its key in
// base64; and beside it, as FILE.marks, which records of the keys they were.

#pragma once

#include <cstdint>
#include <cstdio>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>

namespace covey::client {

/// Which records were acknowledged. Those of a key are written in their order.
class acked_records {
public:
  /// Adds the records of the log at `path`. A last line without its end was
  /// being written when its writer died, and is skipped. False if it cannot,
  /// with the reason in `why`.
  bool load(const std::string& path, std::string& why);

  /// Whether this record was acknowledged; those of its key before it are then
  /// done with. Once one was not, all that come after it are to be written
  /// again, so that they take effect in their order.
  bool take(const std::string& key, uint64_t mark);

private:
  /// Marks, 8 bytes each: one needs no memory of its own.
  std::unordered_map<std::string, std::string> marks_;
};

class ack_log {
public:
  /// Opens for appending; cuts off a last line without its end, which would
  /// otherwise become a key that nobody acknowledged.
  bool open(const std::string& path, std::string& why);
  /// `mark` tells the records of one key apart. False once a write has failed.
  bool append(std::string_view key, std::optional<uint64_t> mark = {});
  bool flush();

  bool is_open() const {
    return file_ != nullptr;
  }

private:
  struct closer {
    void operator()(std::FILE* file) const {
      std::fclose(file);
    }
  };

  std::unique_ptr<std::FILE, closer> file_;
  /// None beside a pipe.
  std::unique_ptr<std::FILE, closer> marks_;
};

} // namespace covey::client
