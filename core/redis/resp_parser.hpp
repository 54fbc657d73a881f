// Cuts commands out of what a client of the Redis protocol has sent.

#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace covey::core {

class resp_parser {
public:
  struct limits {
    size_t arguments = 1 << 20;
    size_t argument_bytes = 16 << 20;
    /// Of all arguments together.
    size_t command_bytes = 64 << 20;
    /// A command with larger arguments, up to this, is refused, and what
    /// follows it is read; 0: the client has to go.
    size_t skipped_bytes = 512 << 20;
  };

  enum class outcome : uint8_t {
    /// `arguments` has one.
    command,
    /// The rest is to come.
    more,
    /// It was too large, as `error` says; the next one may be fine.
    refused,
    /// It is no command, and neither is what follows: `error` says why.
    error,
  };

  explicit resp_parser(const limits& x) : limits_(x) {}

  /// Takes from the front of `in` what it has read. Empty commands are skipped.
  outcome next(std::string_view& in);

  /// Of the arguments of the current command that have been read.
  size_t memory_bytes() const {
    return stored_bytes_ + count_ * sizeof(std::string);
  }

  /// Of clients that nobody knows yet.
  void restrict_to(const limits& x) {
    limits_ = x;
  }

  /// Not valid after `more`. Between commands the caller may replace it with
  /// any strings, whose memory the next command reuses.
  std::vector<std::string> arguments;
  std::string error;

private:
  /// As `next`, but `arguments` may have more than `count_` strings.
  outcome parse(std::string_view& in);
  outcome inline_command(std::string_view& in);
  /// Handles an announced size that exceeds the usual limit. False if the
  /// client must be disconnected.
  bool check_large_argument();
  void store(std::string_view argument);
  /// A large argument is copied as it arrives, so that no step copies all of
  /// it.
  void take_part_of_large(std::string_view& in);
  void store_large(std::string_view rest);
  /// Drops the rest of an argument that is too large: true once it is over.
  bool skip(std::string_view& in);
  outcome end_of_command();
  outcome fail(const char* why);
  /// For an argument that begins with `found` instead of a dollar sign.
  outcome fail_at_type(char found);

  limits limits_;
  /// The arguments that have been read.
  size_t count_ = 0;
  size_t stored_bytes_ = 0;
  /// Arguments that are to come; 0: a command begins.
  int64_t missing_ = 0;
  /// Of the next one; -1: not read yet.
  int64_t size_ = -1;
  size_t bytes_ = 0;
  /// The start of the next argument.
  std::string large_;
  /// Of an argument that is dropped: bytes that are to come, with its line end.
  size_t skipped_ = 0;
};

/// Splits a line as a shell does: "a \"b c\" 'd'"; false if a quote is open.
bool split_line(std::string_view text, std::vector<std::string>& out);

} // namespace covey::core
