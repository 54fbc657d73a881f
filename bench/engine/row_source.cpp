#include "covey/bench/engine/row_source.hpp"

#include "covey/bench/key_space.hpp"
#include "covey/core/cluster/ring/slot.hpp"
#include "covey/storage/layout.hpp"

#include <array>

namespace covey::bench {

namespace {

/// Of the first write; each later one is some microseconds younger.
constexpr uint64_t first_stamp = 1'700'000'000'000'000;

/// Different records.
constexpr size_t variety = 4096;

constexpr std::array<const char*, 8> cities{
  "Berlin", "Lisbon", "Nairobi", "Osaka", "Quito", "Riga", "Tunis", "Vienna"};

} // namespace

row_source::row_source(uint64_t keys, size_t value_size, uint64_t seed)
  : keys_(keys), value_size_(value_size), random_(seed), writer_(random_()) {
  records_.reserve(variety);
}

std::string row_source::key(uint64_t number) const {
  auto slot = number * core::slot_count / keys_;
  return storage::record_key(1, static_cast<uint16_t>(slot), 1, key_of(number));
}

std::string row_source::value() {
  auto result = "{\"id\":" + std::to_string(random_() % 100'000'000)
                + ",\"city\":\"" + cities[random_() % cities.size()]
                + "\",\"active\":" + (random_() % 2 == 0 ? "true" : "false")
                + ",\"visits\":" + std::to_string(random_() % 1000)
                + ",\"token\":\"";
  while (result.size() + 2 < value_size_)
    result += static_cast<char>('a' + random_() % 26);
  result += "\"}";
  result.resize(value_size_);
  return result;
}

std::string row_source::make_record() {
  auto fresh = value();
  core::record made;
  writes_ += core::record::max_executed;
  for (uint64_t i = 0; i < core::record::max_executed; ++i) {
    core::executed_request x;
    x.request = {random_(), random_()};
    x.id = {writer_, writes_ - i};
    x.stamp = first_stamp + x.id.counter * 100;
    x.superseded = i > 0;
    made.executed.push_back(x);
  }
  const auto& newest = made.executed.front();
  made.seen.advance(newest.id);
  core::sibling alive;
  alive.id = newest.id;
  alive.stamp = newest.stamp;
  alive.request = newest.request;
  alive.value = fresh;
  made.siblings.push_back(alive);
  std::string result;
  core::encode(made, result);
  return result;
}

const std::string& row_source::record() {
  if (records_.size() < variety)
    return records_.emplace_back(make_record());
  return records_[next_++ % variety];
}

} // namespace covey::bench
