#include "covey/tests/simulation/world/merge_requests.hpp"

#include "covey/core/base/check.hpp"
#include "covey/core/redis/arguments.hpp"
#include "covey/core/values/reply.hpp"
#include "covey/tests/simulation/checks/witness.hpp"
#include "covey/tests/simulation/world/layout.hpp"

namespace covey::simulation {

namespace {

/// Each increment has its own digit in this base, so a sum shows how often each
/// was applied.
constexpr int64_t amount_base = 4;
constexpr uint32_t max_amounts = 31;

/// One to `most` distinct names. There are only four, so commands collide.
std::vector<merge_element> draw_names(sim_net& net, uint64_t most) {
  std::vector<merge_element> result;
  auto first = net.random()() % 4;
  for (auto n = 1 + net.random()() % most; n > 0; --n)
    result.emplace_back("e" + std::to_string((first + n) % 4), "");
  return result;
}

core::value_kind draw_type(sim_net& net) {
  if (net.chance(40))
    return core::value_kind::set;
  return net.chance(50) ? core::value_kind::hash : core::value_kind::string;
}

} // namespace

merge_key::merge_key(sim_net& net, const merge_mix& mix, std::string name)
  : keyspace_(mix.keyspace), name_(std::move(name)), type_(draw_type(net)),
    is_counter_(type_ != core::value_kind::set && net.chance(60)),
    has_removes_(!is_counter_ || net.chance(40)),
    expires_(has_removes_ && net.chance(30) && mix.expiry),
    has_deletes_(type_ == core::value_kind::string || net.chance(50)) {}

merge_request
merge_key::to_request(merge_event event,
                      const std::vector<std::string>& command) const {
  merge_request result{std::move(event), {}};
  result.message.set_key(name_);
  result.message.set_updated_keyspace(keyspace_);
  result.message.set_value(core::encode(command));
  return result;
}

merge_request merge_key::draw_write(sim_net& net) {
  if (expires_ && net.chance(25)) {
    merge_event event;
    event.what = merge_event::kind::expire;
    event.due_us = (net.now_us() / 1000 + net.random()() % 2'000) * 1000;
    auto at_ms = (virtual_epoch_us + event.due_us) / 1000;
    return to_request(event, {"pexpireat", name_, std::to_string(at_ms)});
  }
  return has_removes_ && net.chance(expires_ ? 10 : 20) ? draw_remove(net)
                                                        : draw_add(net);
}

merge_request merge_key::draw_add(sim_net& net) {
  COVEY_CHECK(adds_ < max_amounts);
  auto value = std::to_string(int64_t{1} << (2 * adds_++));
  merge_event event;
  event.what
    = is_counter_ ? merge_event::kind::increment : merge_event::kind::add;
  if (type_ == core::value_kind::string) {
    event.elements = {{"", value}};
    auto result
      = to_request(event, {is_counter_ ? "incrby" : "set", name_, value});
    if (!is_counter_ && net.chance(50)) {
      result.message.clear_updated_keyspace();
      result.message.set_keyspace(keyspace_);
      result.message.set_value(value);
    }
    return result;
  }
  std::vector<std::string> command{"sadd", name_};
  if (type_ == core::value_kind::hash)
    command.front() = is_counter_ ? "hincrby" : "hset";
  event.elements = draw_names(net, is_counter_ ? 1 : 3);
  for (auto& element : event.elements) {
    command.push_back(element.first);
    if (type_ == core::value_kind::hash)
      command.push_back(element.second = value);
  }
  return to_request(event, command);
}

merge_request merge_key::draw_remove(sim_net& net) const {
  merge_event event;
  event.what = merge_event::kind::remove;
  if (!has_deletes_ || (type_ != core::value_kind::string && net.chance(50))) {
    event.elements = draw_names(net, 2);
    std::vector<std::string> command{
      type_ == core::value_kind::set ? "srem" : "hdel", name_};
    for (const auto& element : event.elements)
      command.push_back(element.first);
    return to_request(event, command);
  }
  if (net.chance(50))
    return to_request(event, {"del", name_});
  merge_request result{event, {}};
  result.message.set_keyspace(keyspace_);
  result.message.set_key(name_);
  result.message.set_tombstone(true);
  return result;
}

std::vector<merge_element> merge_key::decode(const std::string& packed) const {
  // A value of the wrong form is passed on whole, for the checker to report.
  core::collection_items items{{{}, packed}};
  if (type_ != core::value_kind::string)
    items = core::decode_items(packed, type_).value_or(items);
  std::vector<merge_element> result;
  for (const auto& [name, value] : items) {
    auto sum = is_counter_ ? core::to_integer(value).value_or(0) : 0;
    if (sum <= 0)
      result.emplace_back(name, value);
    for (uint32_t shift = 0; sum > 0; sum /= amount_base, shift += 2)
      for (auto n = sum % amount_base; n > 0; --n)
        result.emplace_back(name, std::to_string(int64_t{1} << shift));
  }
  return result;
}

} // namespace covey::simulation
