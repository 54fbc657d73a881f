// The names of a stream's groups, or of a group's consumers.

#pragma once

#include "covey/core/linearizable/rows/ranked_index.hpp"

namespace covey::core::streams {

struct numbered_name {
  std::string name;
  uint64_t number = 0;
};

/// Maps names of any length to numbers, which are short enough for row keys.
/// Names are in the order of their bytes.
class name_index {
public:
  name_index(database& db, std::string_view prefix)
    : db_(db), index_(db, prefix) {}

  uint64_t size() {
    return index_.size();
  }
  std::optional<uint64_t> find(std::string_view name);
  numbered_name at(uint64_t rank);
  /// The name must be new.
  void insert(std::string_view name, uint64_t number);
  void erase(std::string_view name, uint64_t number);
  void save() {
    index_.save();
  }

private:
  database& db_;
  ranked_index index_;
};

/// `prefix`, followed by a varint.
std::string with_number(std::string prefix, uint64_t number);

} // namespace covey::core::streams
