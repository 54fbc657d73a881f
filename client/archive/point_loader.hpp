// Writes the rows of points to a standby's keyspace.

#pragma once

#include "covey/client/archive/point_series.hpp"
#include "covey/client/import/record_loader.hpp"

#include <set>

namespace covey::client {

/// Failures throw `tool_error`.
class point_loader {
public:
  /// `how` names the keyspace, and has its token.
  point_loader(client& kv, request_options how, size_t in_flight,
               const point_series& series)
    : kv_(kv), how_(std::move(how)), in_flight_(in_flight), series_(series) {}

  /// Throws unless the chain can be read to its end. A chain without a base
  /// must also have the number of keys that the cluster had.
  void check(const backup_chain& chain) const;
  void load(const backup_chain& chain, bool is_linearizable);
  /// Some patch did not fit, or was too large for one operation.
  bool has_refused_patches() const {
    return !refused_.empty();
  }
  /// Reads those collections from all points up to `number`, and loads them
  /// whole.
  void replace_refused_keys(uint64_t number);
  /// Of the loaded keys, those that never expire.
  uint64_t lasting_keys() const {
    return lasting_keys_;
  }

private:
  void finish(record_loader& to) const;
  void add_piece(backup_row row);
  /// Sends the waiting pieces. No two have the same key.
  void send_pieces();

  client& kv_;
  request_options how_;
  size_t in_flight_;
  const point_series& series_;
  std::vector<backup_row> pieces_;
  size_t piece_bytes_ = 0;
  /// Their places.
  std::set<std::string> refused_;
  uint64_t lasting_keys_ = 0;
};

} // namespace covey::client
