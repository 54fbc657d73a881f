#include "covey/actors/dynamodb/http_encoding.hpp"

#include "covey/core/base/parsing.hpp"

#include <algorithm>
#include <memory>
#include <new>
#include <zlib.h>

namespace covey::dynamodb {

namespace {

/// The largest window, after a header of either gzip or zlib.
constexpr int any_header_bits = MAX_WBITS + 32;
constexpr size_t min_inflate_step = 4096;

} // namespace

bool is_compressed(std::string_view encoding) {
  return core::equals_lower_case(encoding, "gzip")
         || core::equals_lower_case(encoding, "x-gzip")
         || core::equals_lower_case(encoding, "deflate");
}

inflate_status inflate_body(std::string_view body, size_t max_bytes,
                            std::string& out) {
  z_stream stream{};
  if (inflateInit2(&stream, any_header_bits) != Z_OK)
    throw std::bad_alloc{};
  const std::unique_ptr<z_stream, int (*)(z_stream*)> end{&stream, inflateEnd};
  // zlib does not write to its input.
  stream.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(body.data()));
  stream.avail_in = static_cast<uInt>(body.size());
  size_t used = 0;
  for (;;) {
    if (used == out.size())
      out.resize(std::min(2 * used + min_inflate_step, max_bytes + 1));
    stream.next_out = reinterpret_cast<Bytef*>(&out[used]);
    stream.avail_out = static_cast<uInt>(out.size() - used);
    auto code = inflate(&stream, Z_NO_FLUSH);
    used = out.size() - stream.avail_out;
    if (used > max_bytes)
      return inflate_status::too_large;
    if (code == Z_STREAM_END && stream.avail_in == 0)
      break;
    // A gzip body may have several members.
    if ((code == Z_STREAM_END ? inflateReset(&stream) : code) != Z_OK)
      return inflate_status::damaged;
  }
  out.resize(used);
  return inflate_status::complete;
}

} // namespace covey::dynamodb
