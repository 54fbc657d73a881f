// Writes the rows of points to a standby's keyspace.

#pragma once

#include "covey/client/archive/point_series.hpp"
#include "covey/client/import/record_loader.hpp"

#include <set>

namespace covey::client {

/// Failures throw `tool_error`.
class point_loader {
public:
  struct target {
    /// Names the keyspace, and has its token.
    request_options how;
    const wire::KeyspaceStatus& settings;
    size_t in_flight = 0;
    /// Of a leaderless keyspace, as in core::standby_record. With 0, the saved
    /// records are merged as they are, which is right only if it is empty.
    uint64_t generation_ms = 0;
  };

  point_loader(client& kv, const point_series& series, target to)
    : kv_(kv), series_(series), to_(std::move(to)) {}

  /// Throws unless the chain can be read to its end. A chain without a base
  /// must also have the number of keys that the cluster had.
  void check(const backup_chain& chain) const;
  /// Deletes the standby's keys that a chain without a base does not have.
  void remove_surplus_keys(const backup_chain& chain);
  void load(const backup_chain& chain);
  /// Some patch did not fit, or was too large for one operation.
  bool has_refused_patches() const {
    return !refused_.empty();
  }
  /// Reads those collections from all points up to `number`, and loads them
  /// whole.
  void replace_refused_keys(uint64_t number);

private:
  record_loader open() const;
  void add(backup_row row, record_loader& to) const;
  void finish(record_loader& to) const;
  /// Deletes the keys at those of the `places` that the chain does not have.
  void remove_unless_saved(std::set<std::string> places,
                           const backup_chain& chain, record_loader& to) const;
  void add_piece(backup_row row);
  /// Sends the waiting pieces. No two have the same key.
  void send_pieces();

  client& kv_;
  const point_series& series_;
  target to_;
  const request_options& how_ = to_.how;
  std::vector<backup_row> pieces_;
  size_t piece_bytes_ = 0;
  /// Their places.
  std::set<std::string> refused_;
};

} // namespace covey::client
