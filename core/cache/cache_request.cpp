#include "covey/core/cache/cache_request.hpp"

#include "covey/core/base/bytes.hpp"

namespace covey::core {

namespace {

using cache_kind = cache_request::kind;
using cache_status = cache_result::status;

// DO NOT CHANGE: these bits travel between nodes.
constexpr uint8_t has_expected_bit = 1;
constexpr uint8_t is_read_bit = 2;

cache_result read_item(item_access& key) {
  cache_result result;
  if (auto found = key.find()) {
    byte_writer out{result.bytes};
    out.varint(found->version);
    out.varint(found->expires_at_ms);
    out.raw(found->value);
  }
  key.count_read(true);
  return result;
}

/// Runs the calls of one request on a copy of the key's value.
class value_calls {
public:
  value_calls(const cache_request& request, const item_context& context,
              const std::optional<item>& found, uint64_t random)
    : request_(request), context_{context.latest_ms, context.max_value_bytes,
                                  random, context.latest_ms - context.now_ms} {
    if (!found)
      return;
    state.value.emplace(found->value);
    state.expires_at_ms = found->expires_at_ms;
  }

  /// Adds a reply. False if the call has reached a limit and had no effect.
  bool run(const argument_list& call, const procedure_table& procedures) {
    value_state next;
    next.value = state.value;
    next.expires_at_ms = state.expires_at_ms;
    ++context_.random;
    auto& result
      = replies.emplace_back(procedures.call_on_value({call, next, context_}));
    if (next.exceeded_limit)
      return false;
    reply_bytes_ += approximate_size(result);
    if (reply_bytes_ > request_.max_reply_bytes) {
      result = reply::error("ERR the replies would be too large, so the "
                            "operation was not applied; request less data");
      return false;
    }
    if (next.value && next.value->size() > context_.max_value_bytes) {
      result
        = reply::error("ERR the value would be too large for this cache; "
                       "split it, or raise cache-mb or limits.value-bytes");
      return false;
    }
    if (next.value && next.expires_at_ms == 0 && !next.keeps_expiry)
      next.expires_at_ms = request_.expires_at_ms;
    if (next.changed)
      state = std::move(next);
    return true;
  }

  value_state state;
  std::vector<reply> replies;

private:
  const cache_request& request_;
  command_context context_;
  uint64_t reply_bytes_ = 0;
};

cache_result run_value_calls(const cache_request& x, item_access& key,
                             const procedure_table& procedures,
                             uint64_t random) {
  auto found = key.find();
  if (x.expected && *x.expected != (found ? found->version : 0))
    return {cache_status::ok, encode(reply{})};
  value_calls calls{x, key.context(), found, random};
  auto is_single = x.what == cache_kind::call;
  byte_reader in{x.payload};
  do {
    auto call
      = decode_arguments(is_single ? in.raw(in.remaining()) : in.bytes());
    if (!call)
      return {cache_status::malformed};
    if (!calls.run(*call, procedures) && x.what != cache_kind::pipeline)
      return {cache_status::ok, encode(calls.replies.back())};
  } while (in.remaining() > 0);
  const auto& state = calls.state;
  if (state.changed && !state.value)
    key.remove();
  else if (state.changed
           && key.store(*state.value, state.expires_at_ms, 0) == 0)
    return {cache_status::too_large};
  return {cache_status::ok, is_single
                              ? encode(calls.replies.front())
                              : encode(reply::array(std::move(calls.replies)))};
}

cache_result run_item_call(const cache_request& x, item_access& key,
                           const procedure_table& procedures) {
  auto call = decode_arguments(x.payload);
  const auto* called = call ? procedures.find(call->front()) : nullptr;
  if (called == nullptr || called->on_item == nullptr)
    return {cache_status::malformed};
  return {cache_status::ok, encode(called->on_item(key, *call))};
}

} // namespace

std::string encode(const cache_request& x) {
  constexpr size_t max_header_bytes = 32;
  std::string result;
  result.reserve(x.payload.empty() ? 0 : max_header_bytes + x.payload.size());
  byte_writer out{result};
  out.u8(static_cast<uint8_t>(x.what));
  out.varint(x.expires_at_ms);
  out.u8((x.expected ? has_expected_bit : 0) | (x.is_read ? is_read_bit : 0));
  out.varint(x.expected.value_or(0));
  out.varint(x.max_reply_bytes);
  out.raw(x.payload);
  return result;
}

std::optional<cache_request> decode_cache_request(std::string_view bytes) {
  byte_reader in{bytes};
  cache_request result;
  result.what = static_cast<cache_kind>(in.u8());
  result.expires_at_ms = in.varint();
  auto bits = in.u8();
  result.is_read = (bits & is_read_bit) != 0;
  if (auto expected = in.varint(); (bits & has_expected_bit) != 0)
    result.expected = expected;
  result.max_reply_bytes = in.varint();
  result.payload = in.raw(in.remaining());
  return in.ok() ? std::optional{result} : std::nullopt;
}

std::string invalidation_of(std::string_view write, size_t key_bytes) {
  // A failed attempt to take a lock must not remove the lock. Such a write is
  // small, and a large one need not be kept.
  constexpr size_t max_kept_bytes = 1024;
  auto removal = encode(cache_request{cache_kind::remove});
  return encode(cache_request{
    cache_kind::invalidate,
    write.size() <= key_bytes + max_kept_bytes ? write : removal});
}

void append_call(const argument_list& call, std::string& payload) {
  byte_writer{payload}.bytes(encode(call));
}

std::optional<item> decode_item(std::string_view bytes) {
  byte_reader in{bytes};
  item result;
  result.version = in.varint();
  result.expires_at_ms = in.varint();
  result.value = in.raw(in.remaining());
  return in.ok() ? std::optional{result} : std::nullopt;
}

cache_result execute(const cache_request& x, item_access& key,
                     const procedure_table& procedures, uint64_t random) {
  switch (x.what) {
    case cache_kind::get:
      return read_item(key);
    case cache_kind::put:
      return {key.store(x.payload, x.expires_at_ms, 0) != 0
                ? cache_status::ok
                : cache_status::too_large};
    case cache_kind::remove:
      key.remove();
      return {};
    case cache_kind::call:
    case cache_kind::transaction:
    case cache_kind::pipeline:
      return run_value_calls(x, key, procedures, random);
    case cache_kind::item_call:
      return run_item_call(x, key, procedures);
    default:
      return {cache_status::malformed};
  }
}

} // namespace covey::core
