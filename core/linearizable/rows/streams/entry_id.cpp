#include "covey/core/linearizable/rows/streams/entry_id.hpp"

namespace covey::core::streams {

std::optional<entry_id> successor(entry_id x) {
  if (x == max_id)
    return std::nullopt;
  return entry_id{x.sequence == UINT64_MAX ? x.ms + 1 : x.ms, x.sequence + 1};
}

id_interval ids_after(entry_id x) {
  auto first = successor(x);
  return first ? id_interval{*first, max_id} : id_interval{max_id, min_id};
}

std::string to_key(entry_id x, std::string_view prefix) {
  std::string result;
  result.reserve(prefix.size() + 2 * sizeof(uint64_t));
  byte_writer out{result};
  out.raw(prefix);
  write_id(out, x);
  return result;
}

void write_id(byte_writer& out, entry_id x) {
  out.u64(x.ms);
  out.u64(x.sequence);
}

entry_id read_id(byte_reader& in) {
  return {in.u64(), in.u64()};
}

std::string to_text(entry_id x) {
  return std::to_string(x.ms) + '-' + std::to_string(x.sequence);
}

reply to_reply(entry_id x) {
  return reply::bulk(to_text(x));
}

} // namespace covey::core::streams
