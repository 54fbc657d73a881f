#include "covey/core/mergeable/merge_form.hpp"

#include "covey/core/base/bytes.hpp"
#include "covey/core/redis/arguments.hpp"

namespace covey::core {

bool only_deletes(merge_form form, std::string_view payload) {
  auto is_delete = [](std::string_view command) {
    byte_reader arguments{command};
    arguments.varint();
    auto name = lower(arguments.bytes());
    return name == "del" || name == "unlink" || name == "srem"
           || name == "hdel";
  };
  if (form != merge_form::batch)
    return form == merge_form::remove
           || (form == merge_form::command && is_delete(payload));
  byte_reader in{payload};
  for (auto n = in.varint(); n > 0; --n)
    if (!is_delete(in.bytes()))
      return false;
  return true;
}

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
