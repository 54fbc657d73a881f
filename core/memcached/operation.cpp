#include "covey/core/memcached/operation.hpp"

#include "covey/core/base/bytes.hpp"
#include "covey/core/base/parsing.hpp"
#include "covey/core/values/collection.hpp"

#include <algorithm>

namespace covey::core::memcached {

namespace {

using op_kind = operation::kind;

constexpr expiry max_relative_expiry_s = expiry{30} * 86'400;

// DO NOT CHANGE: these are stored.
constexpr std::string_view envelope_magic{"\x00\xc0\x7e\x59\xfe\x1e", 6};
constexpr uint8_t stale_mark = 1;
constexpr uint8_t won_mark = 2;

/// What a stored value stands for.
struct content {
  std::string_view value;
  uint32_t flags = 0;
  uint8_t marks = 0;
};

content open_envelope(std::string_view stored) {
  if (stored.size() < envelope_bytes
      || stored.substr(0, envelope_magic.size()) != envelope_magic)
    return {stored};
  byte_reader in{stored.substr(envelope_magic.size())};
  return {stored.substr(envelope_bytes), in.u32(), in.u8()};
}

/// Other values are stored as they are, so that all ports read the same bytes.
bool needs_envelope(const content& x) {
  // Packed collections share all but the last byte of the magic.
  constexpr auto reserved = envelope_magic.substr(0, envelope_magic.size() - 1);
  return x.flags != 0 || x.marks != 0
         || x.value.substr(0, reserved.size()) == reserved;
}

/// Memcached pads a counter with spaces when it shrinks, so both are allowed.
std::optional<uint64_t> counter_of(std::string_view text) {
  constexpr std::string_view spaces = " \t\r\n";
  text.remove_prefix(std::min(text.find_first_not_of(spaces), text.size()));
  text = text.substr(0, text.find_first_of(spaces));
  if (!text.empty() && text.front() == '+')
    text.remove_prefix(1);
  return to_number<uint64_t>(text);
}

/// The flags and marks of an item precede its value.
bool needs_value(const operation& x) {
  if (x.what == op_kind::touch)
    return x.returns_value || x.may_win;
  if (x.what == op_kind::remove)
    return x.invalidates;
  return x.what != op_kind::set && x.what != op_kind::add
         && x.what != op_kind::replace && x.what != op_kind::discard;
}

/// Runs one operation.
class item_editor {
public:
  item_editor(const operation& x, item_access& key, std::string& buffer)
    : op_(x), key_(key), context_(key.context()), buffer_(buffer),
      old_(needs_value(x) ? key.find() : key.find_start()),
      content_(old_ ? open_envelope(old_->value) : content{}) {}

  outcome run() {
    if (old_ && kind_of(old_->value) != value_kind::string)
      return run_on_collection();
    switch (op_.what) {
      case op_kind::get:
      case op_kind::touch:
        return get();
      case op_kind::remove:
        return remove();
      case op_kind::increment:
      case op_kind::decrement:
        return count();
      case op_kind::append:
      case op_kind::prepend:
        return extend();
      case op_kind::discard:
        key_.remove();
        return {status::too_large};
      default:
        return store();
    }
  }

private:
  /// Another protocol has stored it. It can only be replaced or deleted.
  outcome run_on_collection() {
    if (op_.what == op_kind::set && !op_.cas)
      return store();
    if (op_.what == op_kind::discard || op_.what == op_kind::remove) {
      key_.remove();
      return {op_.what == op_kind::remove ? status::ok : status::too_large};
    }
    auto stores = op_.what >= op_kind::set && op_.what <= op_kind::prepend;
    return {stores ? status::not_stored : status::not_found};
  }

  uint64_t expiry_for(expiry x) const {
    if (x != 0)
      return expiry_ms(x, context_.latest_ms);
    return context_.default_ttl_ms != 0
             ? context_.latest_ms + context_.default_ttl_ms
             : 0;
  }

  /// The item's expiry after an operation that need not set one.
  uint64_t next_expiry() const {
    if (op_.ttl)
      return expiry_for(*op_.ttl);
    return old_ ? old_->expires_at_ms : expiry_for(op_.create_ttl.value_or(0));
  }

  int64_t ttl_of(uint64_t expires_at_ms) const {
    auto left_ms = expires_at_ms - std::min(expires_at_ms, context_.latest_ms);
    return expires_at_ms == 0 ? -1
                              : static_cast<int64_t>((left_ms + 999) / 1000);
  }

  bool has_other_token() const {
    return op_.cas.value_or(0) != 0 && *op_.cas != old_->version;
  }

  /// `x` must not be a view of the item. Returns the version, or 0.
  uint64_t write(const content& x, uint64_t expires_at_ms,
                 uint64_t same_version = 0) {
    if (!needs_envelope(x))
      return key_.store(x.value, expires_at_ms, same_version);
    std::string stored;
    stored.reserve(envelope_bytes + x.value.size());
    byte_writer out{stored};
    out.raw(envelope_magic);
    out.u32(x.flags);
    out.u8(x.marks);
    out.raw(x.value);
    return key_.store(stored, expires_at_ms, same_version);
  }

  static outcome written(uint64_t version) {
    outcome result{version != 0 ? status::ok : status::too_large};
    result.cas = version;
    return result;
  }

  bool wins() const {
    if (!op_.may_win || context_.refuses_values
        || (content_.marks & won_mark) != 0)
      return false;
    auto refill_ttl = op_.refill_ttl.value_or(0);
    return !old_ || (content_.marks & stale_mark) != 0
           || (refill_ttl != 0 && old_->expires_at_ms != 0
               && old_->expires_at_ms < expiry_for(refill_ttl));
  }

  outcome get() {
    if (op_.what == op_kind::get)
      key_.count_read(!op_.is_peek);
    if (!old_ && !op_.create_ttl)
      return {status::not_found};
    auto found = old_.value_or(item{});
    auto expires_at_ms = next_expiry();
    outcome result;
    result.size = content_.value.size();
    result.flags = content_.flags;
    result.cas = found.version;
    result.ttl_s = ttl_of(expires_at_ms);
    result.previous_ttl_s = ttl_of(found.expires_at_ms);
    result.idle_s = found.idle_s;
    result.was_read = found.was_read;
    result.is_stale = (content_.marks & stale_mark) != 0;
    result.has_lost = (content_.marks & won_mark) != 0;
    result.has_won = wins();
    auto stores = result.has_won || !old_;
    if (stores || (op_.ttl && op_.returns_value))
      content_.value = buffer_.assign(content_.value);
    content_.marks |= result.has_won ? won_mark : 0;
    if (stores)
      result.cas = write(content_, expires_at_ms, found.version);
    else if (op_.ttl)
      result.cas = key_.set_expiry(expires_at_ms);
    if (op_.returns_value)
      result.value = content_.value;
    return result.cas != 0 ? result : outcome{status::not_found};
  }

  outcome store() {
    content next{op_.value, op_.flags};
    auto expires_at_ms = expiry_for(op_.ttl.value_or(0));
    auto compares = op_.cas && op_.what != op_kind::add;
    if (compares && !old_)
      return {status::not_found};
    if (compares && *op_.cas != old_->version) {
      if (!op_.invalidates || *op_.cas == 0 || *op_.cas > old_->version)
        return {status::exists};
      next.marks = content_.marks | stale_mark;
      expires_at_ms = old_->expires_at_ms;
    }
    if (op_.what == (old_ ? op_kind::add : op_kind::replace))
      return {status::not_stored};
    auto version = write(next, expires_at_ms);
    if (version == 0 && op_.what == op_kind::set && !compares)
      key_.remove();
    return written(version);
  }

  outcome extend() {
    if (!old_)
      return {status::not_stored};
    if (has_other_token())
      return {status::exists};
    if (envelope_bytes + content_.value.size() + op_.value.size()
        > context_.max_value_bytes)
      return {status::not_stored};
    if (op_.what == op_kind::append)
      buffer_.assign(content_.value).append(op_.value);
    else
      buffer_.assign(op_.value).append(content_.value);
    return written(write({buffer_, content_.flags}, old_->expires_at_ms));
  }

  outcome remove() {
    if (!old_)
      return {status::not_found};
    if (op_.cas && *op_.cas != old_->version)
      return {status::exists};
    if (op_.invalidates)
      return written(
        write({buffer_.assign(content_.value), content_.flags, stale_mark},
              next_expiry()));
    key_.remove();
    return {};
  }

  outcome count() {
    if (!old_ && !op_.create_ttl)
      return {status::not_found};
    if (old_ && !content_.value.empty() && has_other_token())
      return {status::exists};
    auto number = old_ ? counter_of(content_.value) : op_.initial;
    if (!number)
      return {status::not_numeric};
    if (old_ && op_.what == op_kind::increment)
      *number += op_.delta;
    else if (old_)
      *number -= std::min(*number, op_.delta);
    buffer_ = std::to_string(*number);
    auto expires_at_ms = next_expiry();
    auto result = written(
      write({buffer_, content_.flags, content_.marks}, expires_at_ms));
    result.value = buffer_;
    result.size = buffer_.size();
    result.ttl_s = ttl_of(expires_at_ms);
    result.previous_ttl_s = ttl_of(old_ ? old_->expires_at_ms : 0);
    return result;
  }

  const operation& op_;
  item_access& key_;
  const item_context& context_;
  std::string& buffer_;
  std::optional<item> old_;
  content content_;
};

} // namespace

outcome execute(const operation& x, item_access& key, std::string& buffer) {
  return item_editor{x, key, buffer}.run();
}

uint64_t expiry_ms(expiry x, uint64_t now_ms) {
  if (x < 0)
    return 1;
  return static_cast<uint64_t>(x) * 1000
         + (x <= max_relative_expiry_s ? now_ms : 0);
}

expiry expiry_of(uint32_t sent) {
  // Smaller numbers above 2^31 are times after January 2038.
  auto is_negative = sent > UINT32_MAX - max_relative_expiry_s;
  return is_negative ? -1 : expiry{sent};
}

} // namespace covey::core::memcached
