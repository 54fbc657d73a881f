#include "covey/actors/redis/base/redis_request.hpp"

#include "covey/core/redis/arguments.hpp"
#include "covey/core/redis/merge_commands.hpp"

namespace covey::redis {

bool runs_at_leader(const core::command_spec& spec,
                    const std::vector<std::string>& arguments) {
  if (!spec.runs_on_rows() || spec.has(flag::exclusive | flag::publishes))
    return false;
  for (size_t i = 3; spec.has(flag::db_option) && i < arguments.size(); ++i)
    if (core::lower(arguments[i]) == "db")
      return false;
  return true;
}

bool may_block(const core::command_spec& spec,
               const std::vector<std::string>& arguments) {
  if (!spec.has(flag::blocks_by_option))
    return spec.has(flag::blocking);
  for (size_t i = 1; i < arguments.size(); ++i) {
    auto word = core::lower(arguments[i]);
    if (word == "block" || word == "streams")
      return word == "block";
    // The group and the consumer can have any name.
    i += word == "group" ? 2 : 0;
  }
  return false;
}

bool can_be_merged(const core::command_spec& spec,
                   const std::vector<std::string>& arguments) {
  return spec.keys.first == 0 || !spec.has(flag::write | flag::watches)
         || core::can_merge(spec, arguments);
}

bool is_single_key_call(const redis_request& request) {
  const auto& [arguments, spec] = request;
  const auto& keys = spec->keys;
  auto count = static_cast<int64_t>(arguments.size());
  return keys.first > 0 && keys.first < count
         && keys.first == (keys.last < 0 ? count + keys.last : keys.last)
         && spec->find_keys == nullptr
         && !spec->has(flag::blocking | flag::script);
}

} // namespace covey::redis
