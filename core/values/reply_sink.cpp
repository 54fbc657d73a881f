#include "covey/core/values/reply_sink.hpp"

#include "covey/core/base/bytes.hpp"

namespace covey::core {

void encoding_sink::open(reply::kind what, size_t count) {
  byte_writer writer{out_};
  writer.u8(static_cast<uint8_t>(what));
  writer.varint(count);
}

} // namespace covey::core
