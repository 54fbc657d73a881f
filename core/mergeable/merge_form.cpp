#include "covey/core/mergeable/merge_form.hpp"

#include "covey/core/base/bytes.hpp"
#include "covey/core/redis/arguments.hpp"

namespace covey::core {

std::string
encode_batch(const std::vector<std::vector<std::string>>& commands) {
  std::string result;
  byte_writer out{result};
  out.varint(commands.size());
  for (const auto& arguments : commands)
    out.bytes(encode(arguments));
  return result;
}

} // namespace covey::core
