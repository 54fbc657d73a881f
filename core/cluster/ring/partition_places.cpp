#include "covey/core/cluster/ring/partition_places.hpp"

#include "covey/core/base/bytes.hpp"
#include "covey/core/cluster/ring/slot.hpp"

#include <algorithm>

namespace covey::core {

namespace {

// DO NOT CHANGE: the flags of a place are stored.
constexpr unsigned place_has_slot = 1;
constexpr unsigned place_has_leader = 2;

template <class Places>
auto first_place_from(Places& xs, uint32_t id) {
  return std::partition_point(xs.begin(), xs.end(), [id](const auto& x) {
    return x.id < id;
  });
}

} // namespace

partition_place partition_places::of(uint32_t id) const {
  auto i = first_place_from(exceptions, id);
  return i != exceptions.end() && i->id == id ? *i : partition_place{id};
}

partition_place& partition_places::edit(uint32_t id) {
  auto i = first_place_from(exceptions, id);
  return i != exceptions.end() && i->id == id
           ? *i
           : *exceptions.insert(i, partition_place{id});
}

epoch_id partition_places::changed_in(uint32_t id,
                                      const epoch_id& limit) const {
  if (!is_on())
    return limit;
  // The first epoch of a generation concerns all partitions.
  return {limit.generation,
          std::min(limit.number, std::max(since, of(id).changed_in))};
}

bool partition_places::is_valid(const epoch_id& now) const {
  auto is_out_of_range = [&now](const partition_place& x) {
    return x.changed_in > now.number || x.slot.value_or(0) >= slot_count;
  };
  auto is_unsorted = [](const partition_place& x, const partition_place& y) {
    return x.id >= y.id;
  };
  const auto& xs = exceptions;
  return since <= now.number && (is_on() || xs.empty())
         && std::none_of(xs.begin(), xs.end(), is_out_of_range)
         && std::adjacent_find(xs.begin(), xs.end(), is_unsorted) == xs.end();
}

void write_places(byte_writer& out, const partition_places& x) {
  out.varint(x.since);
  out.varint(x.exceptions.size());
  for (const auto& place : x.exceptions) {
    out.u32(place.id);
    out.varint(place.changed_in);
    out.u8(static_cast<uint8_t>((place.slot ? place_has_slot : 0)
                                | (place.leader ? place_has_leader : 0)));
    if (place.slot)
      out.u16(*place.slot);
    if (place.leader)
      out.u16(*place.leader);
  }
}

partition_places read_places(byte_reader& in) {
  partition_places result{in.varint()};
  for (auto n = in.varint(); n > 0 && in.ok(); --n) {
    partition_place place{in.u32(), in.varint()};
    unsigned flags = in.u8();
    if ((flags & place_has_slot) != 0)
      place.slot = in.u16();
    if ((flags & place_has_leader) != 0)
      place.leader = in.u16();
    result.exceptions.push_back(place);
  }
  return result;
}

} // namespace covey::core
