#include "covey/core/memcached/port_counters.hpp"

namespace covey::core::memcached {

void port_counters::count(const operation& x, status result) {
  auto hit_or_miss = [this, result](size_t hits) {
    if (result == status::ok || result == status::not_found)
      add(result == status::ok ? hits : hits + 1);
  };
  switch (x.what) {
    case operation::kind::get:
    case operation::kind::touch:
      add(x.ttl ? cmd_touch : cmd_get);
      return hit_or_miss(x.ttl ? touch_hits : get_hits);
    case operation::kind::remove:
      return hit_or_miss(delete_hits);
    case operation::kind::increment:
      return hit_or_miss(incr_hits);
    case operation::kind::decrement:
      return hit_or_miss(decr_hits);
    case operation::kind::discard:
      return;
    default:
      add(cmd_set);
      add(total_items, result == status::ok ? 1 : 0);
      if (x.cas && result == status::exists)
        add(cas_badval);
      else if (x.cas)
        hit_or_miss(cas_hits);
  }
}

void port_counters::report(const std::vector<port_counters>& workers,
                           statistics& out) {
  constexpr std::array names{
    "total_connections", "bytes_read",   "bytes_written", "cmd_get",
    "cmd_set",           "cmd_touch",    "cmd_flush",     "total_items",
    "get_hits",          "get_misses",   "delete_hits",   "delete_misses",
    "incr_hits",         "incr_misses",  "decr_hits",     "decr_misses",
    "touch_hits",        "touch_misses", "cas_hits",      "cas_misses",
    "cas_badval"};
  static_assert(names.size() == cas_badval + 1);
  for (size_t i = 0; i < names.size(); ++i) {
    uint64_t sum = 0;
    for (const auto& x : workers)
      sum += x.values_[i];
    out.emplace_back(names[i], std::to_string(sum));
  }
}

} // namespace covey::core::memcached
