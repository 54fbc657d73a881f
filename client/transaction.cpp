#include "covey/transaction.hpp"

#include "covey/client/client_impl.hpp"
#include "covey/core/base/parsing.hpp"

#include <tuple>

namespace covey::client {

namespace {

using wire_condition = wire::Transaction::Condition;
using wire_step = wire::Transaction::Step;

template <class Item>
Item& describe(Item* item, typename Item::Kind what, std::string key) {
  item->set_kind(what);
  item->set_key(std::move(key));
  return *item;
}

} // namespace

bool operator==(const key_version& x, const key_version& y) {
  return x.era == y.era && x.counter == y.counter;
}

bool operator!=(const key_version& x, const key_version& y) {
  return !(x == y);
}

bool operator<(const key_version& x, const key_version& y) {
  return std::tie(x.era, x.counter) < std::tie(y.era, y.counter);
}

bool operator>(const key_version& x, const key_version& y) {
  return y < x;
}

bool operator<=(const key_version& x, const key_version& y) {
  return !(y < x);
}

bool operator>=(const key_version& x, const key_version& y) {
  return !(x < y);
}

std::string to_string(const key_version& x) {
  return std::to_string(x.era) + '.' + std::to_string(x.counter);
}

std::optional<key_version> parse_key_version(std::string_view text) {
  if (text == "0")
    return key_version{};
  auto era = core::to_number<uint64_t>(core::take_until(text, '.'));
  auto counter = core::to_number<uint64_t>(text);
  if (!era || !counter || (*era == 0 && *counter != 0))
    return std::nullopt;
  return key_version{*era, *counter};
}

transaction& transaction::if_exists(std::string key) {
  describe(message_.add_conditions(), wire_condition::EXISTS, std::move(key));
  return *this;
}

transaction& transaction::if_absent(std::string key) {
  return if_version(std::move(key), {});
}

transaction& transaction::if_version(std::string key, key_version expected) {
  auto& added = describe(message_.add_conditions(), wire_condition::HAS_VERSION,
                         std::move(key));
  added.mutable_version()->set_era(expected.era);
  added.mutable_version()->set_counter(expected.counter);
  return *this;
}

transaction& transaction::if_equal(std::string key, std::string expected) {
  describe(message_.add_conditions(), wire_condition::HAS_VALUE, std::move(key))
    .set_value(std::move(expected));
  return *this;
}

transaction& transaction::get(std::string key) {
  describe(message_.add_steps(), wire_step::GET, std::move(key));
  return *this;
}

transaction& transaction::put(std::string key, std::string value,
                              std::chrono::milliseconds time_to_live) {
  auto& added = describe(message_.add_steps(), wire_step::PUT, std::move(key));
  added.set_value(std::move(value));
  added.set_ttl_ms(wire_ttl_ms(time_to_live));
  return *this;
}

transaction& transaction::load(std::string key, std::string value,
                               uint64_t expires_at_ms) {
  auto& added = describe(message_.add_steps(), wire_step::LOAD, std::move(key));
  added.set_value(std::move(value));
  added.set_expires_at_ms(expires_at_ms);
  return *this;
}

transaction& transaction::restore(std::string key, std::string value,
                                  uint64_t expires_at_ms) {
  load(std::move(key), std::move(value), expires_at_ms);
  message_.mutable_steps()->rbegin()->set_kind(wire_step::RESTORE);
  return *this;
}

transaction& transaction::remove(std::string key) {
  describe(message_.add_steps(), wire_step::REMOVE, std::move(key));
  return *this;
}

transaction& transaction::increment(std::string key, int64_t by) {
  describe(message_.add_steps(), wire_step::INCREMENT, std::move(key))
    .set_amount(by);
  return *this;
}

} // namespace covey::client
