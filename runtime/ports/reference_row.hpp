// A row of the Markdown table in which a port lists its commands.

#pragma once

#include <string>

namespace covey::runtime {

/// `format` returns the text of one command.
template <class Commands, class Format>
std::string reference_row(const std::string& title, const Commands& commands,
                          Format format) {
  std::string list;
  for (const auto& x : commands)
    list += (list.empty() ? "" : ", ") + format(x);
  return "| " + title + " | " + list + " |\n";
}

} // namespace covey::runtime
