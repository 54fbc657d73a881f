// What the command says, and exits with, when a request failed.

#pragma once

#include "covey/messages/error_code.hpp"

#include <functional>
#include <string>

namespace covey::client {

/// DO NOT REORDER: scripts depend on the numbers.
namespace exits {
inline constexpr int done = 0;
inline constexpr int not_found = 1;
inline constexpr int usage = 2;
inline constexpr int unavailable = 3;
inline constexpr int siblings = 4;
inline constexpr int rejected = 5;
/// Of `apply --check`: the cluster differs from the description.
inline constexpr int drift = 6;
} // namespace exits

int exit_code(errc code);

/// With a question mark for each character that a terminal obeys.
std::string for_terminal(std::string text);

/// To stdout, at once; false if it cannot be written.
bool print(const std::string& text);
/// Writes what is left for stdout. What the first write that failed met, as
/// errno has it; 0: all was written.
int output_error();
/// The exit code of a command that has done its work with `code`: another one,
/// and a line on stderr, if not all of its output was written.
int end_output(const std::string& command, int code);

/// What to do about it: an imperative sentence without a full stop.
std::string advice(errc code);

/// From now on, `advice` for a denied request ends with what `more` returns.
void extend_login_advice(std::function<std::string()> more);

struct failure {
  errc code = errc::none;
  /// From the node or the session; may be empty.
  std::string text;
  bool is_write = false;
  bool maybe_written = false;
};

/// "covey: put: unavailable: TEXT; nothing was written. ADVICE." without a line
/// end, whatever is in the text.
std::string error_line(const std::string& command, const failure& f);

/// Prints the line to stderr and returns the exit code.
int report(const std::string& command, const failure& f);

/// Prints "covey: put: nothing was written: WHY." to stderr and returns `code`.
int report_not_written(const std::string& command, const std::string& why,
                       int code);

} // namespace covey::client
