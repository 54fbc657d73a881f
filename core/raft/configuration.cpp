#include "covey/core/raft/configuration.hpp"

namespace covey::core::raft {

void write_configuration(byte_writer& out, const configuration& x) {
  out.varint(x.era);
  out.varint(x.epoch);
  for (const auto* ids : {&x.voters, &x.outgoing}) {
    out.varint(ids->size());
    for (auto id : *ids)
      out.u64(id);
  }
}

bool read_configuration(byte_reader& in, configuration& x) {
  x.era = in.varint();
  x.epoch = in.varint();
  for (auto* ids : {&x.voters, &x.outgoing}) {
    auto count = in.varint();
    if (count > max_voters)
      return false;
    ids->resize(count);
    for (auto& id : *ids)
      id = in.u64();
  }
  return in.ok();
}

} // namespace covey::core::raft
