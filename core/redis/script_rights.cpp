#include "covey/core/redis/script_rights.hpp"

#include "covey/core/redis/arguments.hpp"

namespace covey::core {

namespace {

constexpr std::string_view rights_comment = "\n-- covey rights: ";

} // namespace

bool checks_rights(std::string_view source) {
  return source.find("acl_check_cmd") != std::string_view::npos;
}

void attach_rights(std::string& source, const client_rights& rights,
                   size_t database) {
  if (!rights.may().is_unrestricted())
    source.append(rights_comment)
      .append(std::to_string(rights.met_needs(database)));
}

bool script_meets(std::string_view source, command_need need) {
  auto last_line = source.substr(std::min(source.rfind('\n'), source.size()));
  if (last_line.substr(0, rights_comment.size()) != rights_comment)
    return true;
  auto met = to_integer(last_line.substr(rights_comment.size())).value_or(0);
  return (met >> static_cast<int>(need) & 1) != 0;
}

} // namespace covey::core
