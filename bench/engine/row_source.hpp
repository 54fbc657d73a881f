// Rows as a node stores them: records with values that look like JSON.

#pragma once

#include "covey/bench/distributions.hpp"
#include "covey/core/leaderless/records/record.hpp"

#include <cstdint>
#include <string>
#include <vector>

namespace covey::bench {

/// Makes the rows of a store of `keys` keys. Their order in the store is that
/// of their numbers.
class row_source {
public:
  row_source(uint64_t keys, size_t value_size, uint64_t seed);

  /// The key of row `number`, below the number of keys.
  std::string key(uint64_t number) const;
  /// A JSON object of exactly the value size, unless that is too short for one:
  /// names that repeat, numbers and letters that do not.
  std::string value();
  /// A record of a key that has been put often: one fresh value, and as many
  /// requests remembered as a record can. The same comes again after some
  /// thousand, so that making them costs the measured nothing; no block that is
  /// compressed has two.
  const std::string& record();

private:
  std::string make_record();

  uint64_t keys_;
  size_t value_size_;
  random_source random_;
  core::incarnation writer_;
  uint64_t writes_ = 0;
  std::vector<std::string> records_;
  size_t next_ = 0;
};

} // namespace covey::bench
