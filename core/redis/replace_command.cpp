#include "covey/core/redis/replace_command.hpp"

#include "covey/core/base/hash.hpp"
#include "covey/core/redis/arguments.hpp"
#include "covey/core/redis/command_list.hpp"

namespace covey::core {

namespace {

reply replace_if_same(const command_call& x) {
  const auto& xs = x.arguments;
  x.state.load();
  if (fingerprint(x.state) != xs[2])
    return reply::integer(0);
  if (xs.size() < 6) {
    x.state.remove();
    return reply::integer(1);
  }
  auto expires_ms = to_integer(xs[3]).value_or(0);
  x.state.set(std::string{xs[5]}, static_cast<uint64_t>(expires_ms));
  x.state.keeps_expiry = xs[4] == "1";
  return reply::integer(1);
}

} // namespace

void add_replace_command(std::vector<value_command>& out) {
  namespace flag = command_flag;
  out.push_back(command_spec{"replace|same", -3, flag::write | flag::hidden,
                             replace_if_same, std::nullopt}
                  .notifies("grestore"));
}

std::string fingerprint(const value_state& x) {
  return x.value ? std::to_string(hash64(*x.value, x.expires_at_ms)) + "/"
                     + std::to_string(x.value->size())
                 : "none";
}

std::vector<std::string> replace_same(std::string_view key,
                                      const value_state& before,
                                      const value_state& after) {
  std::vector<std::string> result{"replace|same", std::string{key},
                                  fingerprint(before)};
  if (after.value) {
    result.push_back(std::to_string(after.expires_at_ms));
    result.emplace_back(after.keeps_expiry ? "1" : "0");
    result.push_back(*after.value);
  }
  return result;
}

} // namespace covey::core
