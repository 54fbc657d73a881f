// What one shard stores of one leaderless keyspace.

#pragma once

#include "covey/core/base/bytes.hpp"
#include "covey/core/leaderless/records/record.hpp"
#include "covey/core/usage/keyspace_usage.hpp"

#include <map>

namespace covey::core {

/// What one record counts for.
struct record_usage {
  /// 0: there is no record.
  uint64_t bytes = 0;
  /// When its last value expires, in seconds since 1970. 0 if it has no value,
  /// and UINT64_MAX if one stays.
  uint64_t expiry_s = 0;
  uint64_t highest_stamp = 0;
};

/// `bytes` are those of the key and the encoded record. The expiry is rounded
/// up by at most a second or 1/256 of the TTL, which bounds the number of
/// different times.
record_usage usage_of(const record& r, uint64_t bytes, uint64_t emptied_us);

/// Keeps the sums by expiry time, so that a value stops counting as data when
/// it expires, without a write or a read. Slots count from the shard's first.
class record_tally {
public:
  /// `sign` is 1, or -1 for a record that was added before.
  void add(size_t slot, const record_usage& x, int64_t sign);
  /// Turns the values that have expired by now into garbage.
  void expire(uint64_t now_s);
  /// Turns all values into garbage. False if that was wrong for some, because
  /// they are newer than `emptied_us`.
  bool annul(uint64_t emptied_us);
  /// Of the slots for which `is_wanted` has a 1. It is an estimate if others
  /// have records.
  data_count count(const std::vector<uint8_t>& is_wanted) const;

  void write(byte_writer& out) const;
  /// False if the bytes are malformed.
  bool read(byte_reader& in);

private:
  struct sum {
    int64_t keys = 0;
    int64_t bytes = 0;
  };

  /// Includes garbage.
  std::vector<int64_t> slot_bytes_;
  sum live_;
  /// The part of `live_` that expires, by `record_usage::expiry_s`.
  std::map<uint64_t, sum> expiring_;
  uint64_t expired_s_ = 0;
  /// No value has a later timestamp.
  uint64_t highest_stamp_ = 0;
};

} // namespace covey::core
