#include "covey/core/redis/migration/command_reader.hpp"

#include <utility>

namespace covey::core::migration {

namespace {

/// covey's Redis port takes no larger command. Those up to the last limit are
/// skipped.
constexpr resp_parser::limits source_limits{4 << 20, 16 << 20, 64 << 20,
                                            size_t{4} << 30};
constexpr size_t max_annotation_bytes = 1024;

} // namespace

command_reader::command_reader(uint64_t offset)
  : parser_(source_limits), fed_(offset), offset_(offset) {}

void command_reader::feed(std::string_view bytes) {
  buffer_.erase(0, std::exchange(used_, 0));
  buffer_ += bytes;
  fed_ += bytes.size();
}

bool command_reader::skip_annotations(std::string_view& in) {
  while (!in.empty() && in.front() == '#') {
    auto end = in.substr(0, max_annotation_bytes).find('\n');
    if (end == std::string_view::npos) {
      is_damaged_ = in.size() >= max_annotation_bytes;
      return false;
    }
    in.remove_prefix(end + 1);
    offset_ = fed_ - in.size();
  }
  // The parser would also take inline and empty commands.
  is_damaged_ = (!in.empty() && in[0] != '*')
                || (in.size() > 1 && (in[1] < '1' || in[1] > '9'));
  return in.size() > 1 && !is_damaged_;
}

std::optional<source_command> command_reader::next() {
  using outcome = resp_parser::outcome;
  if (is_damaged_)
    return std::nullopt;
  auto in = std::string_view{buffer_}.substr(used_);
  is_in_command_ = is_in_command_ || skip_annotations(in);
  auto found = is_in_command_ ? parser_.next(in) : outcome::more;
  used_ = buffer_.size() - in.size();
  is_damaged_ = is_damaged_ || found == outcome::error;
  if (found == outcome::more || is_damaged_)
    return std::nullopt;
  is_in_command_ = false;
  offset_ = fed_ - in.size();
  source_command result{std::exchange(parser_.arguments, {}), offset_,
                        found == outcome::refused};
  if (result.words.empty())
    result.words.emplace_back("a command");
  return result;
}

} // namespace covey::core::migration
