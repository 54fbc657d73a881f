// Finds a good copy of one chunk of a damaged range, and the rows that differ
// from it (docs/internals/design/damage.md).

#pragma once

#include "covey/core/cluster/ring/epoch.hpp"
#include "covey/core/linearizable/repair/rows_exchange.hpp"
#include "covey/core/linearizable/rows/row_layer.hpp"

#include <map>
#include <optional>
#include <string>
#include <vector>

namespace covey::core {

/// Some rows in key order, as effects. The range that was read has no others
/// before `end`.
struct row_chunk {
  std::string rows;
  std::string end;
};

/// Reads about 256 KB, and at least one row. The result is meaningless if the
/// reader has failed.
row_chunk read_chunk(row_reader& rows, std::string_view from,
                     const std::string& to);

/// For an `overlap_request`. `visible` was read without the damaged blocks, so
/// it may have rows that they replace. Returns a put or a delete for each of
/// its keys, and for each of `keys` within it, that `rows` can get. The result
/// is meaningless if the reader has failed.
std::string read_known_rows(row_reader& rows, const row_chunk& visible,
                            const std::vector<std::string>& keys);

/// By row. No value means a delete.
using row_changes = std::map<std::string, std::optional<std::string>>;

/// What turns the rows of `own` before `good.end` into those of `good`.
row_changes compare_chunks(const row_chunk& own, const row_chunk& good);

/// For a log: the keys that the rows from `from` up to `to` belong to.
std::string describe_rows(std::string_view from, std::string_view to);

/// Asks one peer after the other. Times are monotonic.
class chunk_repair {
public:
  enum class outcome : uint8_t { open, found, lost };

  /// `request` has the digest of `own`, and ends where that does.
  chunk_repair(rows_request request, row_chunk own,
               std::vector<member_index> peers, uint64_t now_ms);

  /// The peer to send `request` to now, if any. `timeout_ms` is for each peer.
  std::optional<member_index> next_peer(uint64_t now_ms, uint64_t timeout_ms);
  /// The peer whose reply is awaited, if any.
  std::optional<member_index> asked() const {
    return asked_;
  }
  /// That reply is probably on its way.
  void extend(uint64_t now_ms) {
    asked_ms_ = now_ms;
  }
  void receive(member_index from, rows_reply reply);

  const rows_request& request() const {
    return request_;
  }
  outcome result() const {
    return outcome_;
  }
  /// With `found`: the end of the repaired part. With `lost`: the end of the
  /// part that the peers cannot read either, or empty if none has said so.
  const std::string& end() const {
    return end_;
  }
  /// With `found`: these hold for every row that no entry after
  /// `request().applied` has changed, once the replica has applied `awaited`.
  const row_changes& changes() const {
    return changes_;
  }
  uint64_t awaited() const {
    return awaited_;
  }
  /// The peers that have reported damage.
  const std::vector<member_index>& damaged_peers() const {
    return damaged_peers_;
  }
  const row_chunk& own() const {
    return own_;
  }

private:
  rows_request request_;
  row_chunk own_;
  /// Those that may still have the rows.
  std::vector<member_index> peers_;
  std::vector<member_index> damaged_peers_;
  size_t turn_ = 0;
  uint64_t began_ms_;
  std::optional<member_index> asked_;
  uint64_t asked_ms_ = 0;
  outcome outcome_ = outcome::open;
  std::string end_;
  row_changes changes_;
  uint64_t awaited_ = 0;
};

/// Collects single rows of a chunk that no replica can read whole. Damaged
/// blocks that cover the same range need not hold the same keys.
class overlap_repair {
public:
  /// `failed` is lost, and has damaged peers. `request` is for all of them, and
  /// must be sent at once.
  overlap_repair(const chunk_repair& failed, uint64_t id, uint64_t now_ms);

  const overlap_request& request() const {
    return request_;
  }
  /// The peers whose replies are awaited.
  const std::vector<member_index>& asked() const {
    return asked_;
  }
  /// One of those replies is probably on its way.
  void extend(uint64_t now_ms) {
    asked_ms_ = now_ms;
  }
  void receive(member_index from, const rows_reply& reply);
  bool is_done(uint64_t now_ms, uint64_t timeout_ms) const {
    return asked_.empty() || now_ms >= asked_ms_ + timeout_ms;
  }

  /// The end of the part that all replies cover.
  const std::string& end() const {
    return end_;
  }
  /// As for `chunk_repair`, but the part may have other rows, too.
  const row_changes& changes() const {
    return changes_;
  }
  uint64_t awaited() const {
    return awaited_;
  }

private:
  overlap_request request_;
  std::vector<member_index> asked_;
  uint64_t asked_ms_;
  std::string end_;
  row_changes changes_;
  uint64_t awaited_ = 0;
};

} // namespace covey::core
