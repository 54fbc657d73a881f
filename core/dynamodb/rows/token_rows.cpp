#include "covey/core/dynamodb/rows/token_rows.hpp"

namespace covey::core::dynamodb {

namespace {

constexpr uint64_t token_lifetime_ms = 600'000;
constexpr size_t token_digest_bytes = 32;

void store_token(leader_call& call, std::string value) {
  store_key(call.db, call.key, std::move(value),
            call.db.context().latest_ms() + token_lifetime_ms);
}

/// Attempts after the 64th share its bit, so each counts as a new call.
uint64_t bit_of_attempt(uint64_t number) {
  return number == 0 ? 0 : uint64_t{1} << (std::min<uint64_t>(number, 64) - 1);
}

} // namespace

void use_token(leader_call& call) {
  auto mode = static_cast<write_mode>(call.in.u8());
  auto value = call.in.raw(call.in.remaining());
  auto known = value_of_key(call.db, call.key);
  if (mode == write_mode::transaction && !known.empty())
    return call.refuse(refusal::cancelled);
  if (mode == write_mode::transaction)
    store_token(call, std::string{value});
  byte_reader stored{known};
  auto is_same
    = stored.raw(token_digest_bytes) == value.substr(0, token_digest_bytes);
  call.out().u8(static_cast<uint8_t>(known.empty() ? token_state::unused
                                     : is_same     ? token_state::same
                                                   : token_state::different));
  call.out().raw(stored.raw(stored.remaining()));
}

void record_attempt(leader_call& call) {
  auto seen = bit_of_attempt(call.in.varint());
  auto attempt = bit_of_attempt(call.in.varint());
  uint64_t name = 0;
  if (auto known = value_of_key(call.db, call.key); !known.empty()) {
    byte_reader in{known};
    seen = in.u64();
    name = in.u64();
  }
  if (seen == 0 || (seen & attempt) != 0) {
    seen = 0;
    name = call.in.u64();
  }
  // It may be a delayed attempt of the latest call, or begin a new call.
  if (attempt < seen)
    return call.out().u8(static_cast<uint8_t>(attempt_verdict::overtaken));
  store_token(call,
              row_key::numbered(row_key::numbered({}, seen | attempt), name));
  call.out().u8(static_cast<uint8_t>(attempt_verdict::belongs_to_call));
  call.out().u64(name);
}

} // namespace covey::core::dynamodb
