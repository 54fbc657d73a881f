#include "covey/core/cluster/scaling/scaling_calls.hpp"

#include "covey/core/cluster/ring/member_address.hpp"

#include <algorithm>

namespace covey::core {

namespace {

std::string addresses(const epoch& x) {
  std::string result;
  for (const auto& m : x.members)
    if (m.state == member_state::up)
      result += (result.empty() ? "" : ",") + address_of(m);
  return result;
}

std::string member_names(const epoch& x) {
  std::string result;
  for (const auto& m : x.members)
    if (m.state != member_state::removed)
      result += (result.empty() ? "" : ",") + m.name;
  return result;
}

std::string hex(uint64_t x) {
  std::string result;
  for (int shift = 60; shift >= 0; shift -= 4)
    result += "0123456789abcdef"[x >> shift & 15];
  return result;
}

size_t nodes_in(const epoch& x, const std::string& data_centre,
                const std::string& rack) {
  return static_cast<size_t>(
    std::count_if(x.members.begin(), x.members.end(), [&](const member& m) {
      auto stays
        = m.state == member_state::up || m.state == member_state::joining;
      return stays && m.data_centre == data_centre && m.rack == rack;
    }));
}

scaling_call call_for(const epoch& x, const std::string& what,
                      const std::string& data_centre, const std::string& rack,
                      size_t more) {
  return {
    {"COVEY_SCALING", what},
    {"COVEY_SCALING_ID", hex(x.scales.order.ticket)},
    {"COVEY_CLUSTER", x.cluster},
    {"COVEY_DATA_CENTRE", data_centre},
    {"COVEY_RACK", rack},
    {"COVEY_RACK_NODES", std::to_string(nodes_in(x, data_centre, rack) + more)},
    {"COVEY_MEMBERS", member_names(x)},
    {"COVEY_NODES", addresses(x)}};
}

} // namespace

size_t nodes_that_stay(const epoch& x) {
  return static_cast<size_t>(
    std::count_if(x.members.begin(), x.members.end(), [](const member& m) {
      return m.state == member_state::up;
    }));
}

uint32_t print_of_members(const epoch& x) {
  uint64_t result = 14695981039346656037ull;
  for (const auto& m : x.members)
    for (auto part : {m.id.high, m.id.low}) {
      result = (result ^ part) * 1099511628211ull;
      result ^= result >> 32;
    }
  return static_cast<uint32_t>(result);
}

scaling_call call_to_add(const epoch& x) {
  const auto& order = x.scales.order;
  auto result = call_for(x, "add", order.data_centre, order.rack, 1);
  result["COVEY_WEIGHT"] = std::to_string(order.weight);
  return result;
}

scaling_call call_to_free(const epoch& x, const member* who) {
  if (who != nullptr)
    return call_to_free(x, *who);
  const auto& order = x.scales.order;
  auto result = call_for(x, "retired", order.data_centre, order.rack, 0);
  // There, for programs that end where a variable is missing.
  result["COVEY_NODE"] = "";
  result["COVEY_ADDRESS"] = "";
  return result;
}

scaling_call call_to_free(const epoch& x, const member& gone) {
  auto result = call_for(x, "retired", gone.data_centre, gone.rack, 0);
  result["COVEY_NODE"] = gone.name;
  result["COVEY_ADDRESS"] = address_of(gone);
  return result;
}

} // namespace covey::core
