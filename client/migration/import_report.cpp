#include "covey/client/migration/import_report.hpp"

#include "covey/client/common/interrupt.hpp"

namespace covey::client {

void import_report::say(const std::string& line) const {
  print_above_progress(for_terminal(line));
}

void import_report::lose(const std::string& line) {
  constexpr size_t max_remembered_lines = 10'000;
  ++losses;
  if (named_.size() == max_remembered_lines)
    named_.clear();
  if (named_.insert(line).second)
    say(line);
}

void import_report::stop(std::string why, int code) {
  if (!error_.empty())
    return;
  error_ = was_interrupted() ? "interrupted" : std::move(why);
  code_ = was_interrupted() ? exits::unavailable : code;
}

bool import_report::ok() {
  if (was_interrupted())
    stop({});
  return error_.empty();
}

} // namespace covey::client
