#include "covey/core/memcached/command.hpp"

#include "covey/core/memcached/binary_protocol.hpp"
#include "covey/core/memcached/text_parser.hpp"

#include <algorithm>

namespace covey::core::memcached {

bool parse(std::string_view& input, parser_state& state,
           const parser_limits& limits, command& out) {
  auto skipped = std::min<uint64_t>(state.bytes_to_skip, input.size());
  input.remove_prefix(skipped);
  state.bytes_to_skip -= skipped;
  if (input.empty())
    return false;
  if (!state.is_binary)
    state.is_binary = static_cast<uint8_t>(input.front()) == request_magic;
  out = {};
  auto is_whole = *state.is_binary ? parse_binary(input, state, limits, out)
                                   : parse_text(input, state, limits, out);
  out.operation_kind = out.op.what;
  return is_whole;
}

} // namespace covey::core::memcached
