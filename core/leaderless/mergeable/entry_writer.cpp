#include "covey/core/leaderless/mergeable/entry_writer.hpp"

#include <algorithm>

namespace covey::core {

namespace {

/// Each read in a transaction renders the whole value, on the event loop.
constexpr size_t max_read_cost = 32 << 20;
constexpr size_t read_cost_per_element = 256;

} // namespace

reply entry_writer::assign(std::string_view packed, uint64_t expires_at_ms) {
  auto type = kind_of(packed);
  auto items = decode_items(packed, type).value_or(collection_items{});
  if (auto why = leaderless_refusal(type, items); !why.empty())
    return reply::error("ERR " + why);
  auto largest = type == value_kind::string ? packed.size() : 0;
  for (const auto& [name, value] : items)
    largest = std::max({largest, name.size(), value.size()});
  if (auto error = check_limits(items.size(), packed.size(), largest);
      error.is_error())
    return error;
  editor_.assign(packed);
  editor_.set_expiry(expires_at_ms);
  return reply::ok();
}

reply entry_writer::check_limits(size_t elements, size_t bytes,
                                 size_t largest_value) {
  const auto& limits = settings_.limits;
  auto max_bytes = std::max(limits.record_bytes, limits.value_bytes);
  std::string text;
  // A merge may have exceeded a limit; only further growth is refused.
  if (largest_value > limits.value_bytes)
    text = "a value has " + std::to_string(largest_value)
           + " bytes, the limit is " + std::to_string(limits.value_bytes)
           + " (limits.value-bytes)";
  else if (elements
           > std::max(limits.elements, editor_.entries().elements.size()))
    text = "a set or hash in a mergeable keyspace is limited to "
           + std::to_string(limits.elements)
           + " elements; split it, or use a keyspace with the policy "
             "'linearizable'";
  else if (bytes > std::max(max_bytes, editor_.bytes()))
    text = "the key would have " + std::to_string(bytes)
           + " bytes, the limit is " + std::to_string(max_bytes)
           + " (limits.record-bytes); split it, or use a keyspace with the "
             "policy 'linearizable'";
  else
    return {};
  exceeded_limit_ = true;
  return reply::error("ERR " + text);
}

reply entry_writer::count_read() {
  if (read_cost_ > max_read_cost) {
    exceeded_limit_ = true;
    return reply::error("ERR the transaction reads too much data: read the key "
                        "once, after EXEC");
  }
  read_cost_ += editor_.bytes()
                + read_cost_per_element * editor_.entries().elements.size();
  return {};
}

} // namespace covey::core
