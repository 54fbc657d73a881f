#include "covey/core/cluster/gossip/row_delta.hpp"

#include "covey/core/base/bytes.hpp"
#include "covey/core/base/hash.hpp"

#include <initializer_list>

namespace covey::core {

uint32_t fingerprint(const member_row& row) {
  // The bindings stop compiling when a field is added. A new field belongs
  // either here or in the delta; otherwise its changes would not spread.
  [[maybe_unused]] const auto& [id, run, version, heartbeat, unflushed_ms, load,
                                catching_up, moving, carriers_ms, written,
                                token_format, epoch_format, disk_full, told,
                                redis_port, host, port, accuses, build,
                                redis_host, reads_deltas, condition]
    = row;
  const auto& [adopted, copied, slots, slots_done, copied_bytes, set_mb_per_s,
               settled, configured]
    = moving;
  std::string bytes;
  byte_writer out{bytes};
  auto write = [&out](std::initializer_list<uint64_t> numbers) {
    for (auto x : numbers)
      out.u64(x);
  };
  write({id.high, id.low, run, token_format, epoch_format, redis_port, port});
  write({adopted, copied, slots, slots_done, copied_bytes, set_mb_per_s,
         settled, configured});
  for (auto flag : {catching_up, disk_full, reads_deltas})
    out.u8(flag ? 1 : 0);
  for (const auto* text : {&host, &build, &redis_host})
    out.bytes(*text);
  for (const auto& x : accuses)
    write({x.member.high, x.member.low, x.run, x.heartbeat});
  return static_cast<uint32_t>(hash64(bytes));
}

row_delta delta_of(const member_row& row, const short_digest& digest) {
  return {digest,          row.heartbeat, row.unflushed_ms, row.load,
          row.carriers_ms, row.written,   row.told,         row.condition};
}

void apply_delta(const row_delta& delta, member_row& row) {
  row.version = delta.of.version;
  row.heartbeat = delta.heartbeat;
  row.unflushed_ms = delta.unflushed_ms;
  row.load = delta.load;
  row.carriers_ms = delta.carriers_ms;
  row.written = delta.written;
  row.told = delta.told;
  row.condition = delta.condition;
}

} // namespace covey::core
