#include "covey/core/values/hash_value.hpp"

#include "covey/core/base/bytes.hpp"

namespace covey::core {

std::string encode(const hash_value& x) {
  std::string result;
  if (needs_hash_envelope(x)) {
    result = hash_envelope;
    byte_writer{result}.varint(x.expires_at_ms);
  }
  return result.append(x.bytes);
}

hash_value open_hash_envelope(std::string_view stored) {
  byte_reader in{stored.substr(hash_envelope.size())};
  auto expires_at_ms = in.varint();
  if (!in.ok() || expires_at_ms > INT64_MAX)
    return {stored};
  return {in.raw(in.remaining()), expires_at_ms};
}

} // namespace covey::core
