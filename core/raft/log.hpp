// The entries that a Raft replica retains, in memory.

#pragma once

#include "covey/core/base/shared_bytes.hpp"
#include "covey/core/raft/configuration.hpp"

#include <deque>
#include <memory>
#include <tuple>
#include <vector>

namespace covey::core::raft {

/// With neither a configuration nor effects, it is a new leader's no-op.
struct entry {
  uint64_t index = 0;
  uint64_t term = 0;
  std::shared_ptr<const configuration> config;
  /// Opaque to Raft.
  shared_bytes effects;
  /// The effects are part of a large operation. The next entry that is not a
  /// piece completes the operation if it has the same term. Otherwise it is a
  /// new leader's first entry, and the pieces are abandoned.
  bool is_piece = false;
  /// Only for a piece: the effects are incomplete, and continue in the next
  /// piece. The first piece that is no fragment applies them all.
  bool is_fragment = false;
};

/// Adds `effects` as a piece. If they fill two pieces or more, fragments
/// precede that piece.
void add_piece(std::vector<entry>& pieces, const shared_bytes& effects,
               size_t piece_bytes);

void write_entry(byte_writer& out, const entry& x);
/// `in` reads from `buffer`, which the entry shares only if it nearly fills it.
/// False if malformed.
bool read_entry(byte_reader& in, const shared_bytes& buffer, entry& x);

/// The end of a log. A greater position is more up to date.
struct position {
  uint64_t era = 0;
  uint64_t term = 0;
  uint64_t index = 0;
};

inline bool operator<(const position& x, const position& y) {
  return std::tie(x.era, x.term, x.index) < std::tie(y.era, y.term, y.index);
}

/// The last entry that was trimmed or installed by a snapshot.
struct log_base {
  uint64_t index = 0;
  uint64_t term = 0;
  configuration config;
};

/// Holds the entries after the base. Indexes passed to it must lie between the
/// base and the last entry unless stated otherwise.
class log {
public:
  const log_base& base() const {
    return base_;
  }
  uint64_t last_index() const {
    return base_.index + slots_.size();
  }
  position last() const {
    return {config().era, term_at(last_index()), last_index()};
  }
  /// `index` is after the base.
  const entry& at(uint64_t index) const {
    return slots_.at(index - base_.index - 1).value;
  }
  uint64_t term_at(uint64_t index) const {
    return index == base_.index ? base_.term : at(index).term;
  }
  /// Accepts any index.
  bool is_piece(uint64_t index) const {
    return index > base_.index && index <= last_index() && at(index).is_piece;
  }
  /// The first index from `index` on that is not a piece, which may lie beyond
  /// the log.
  uint64_t end_of_pieces(uint64_t index) const;
  /// The end of the pieces from `index` on must be committed.
  bool is_abandoned(uint64_t index) const {
    return term_at(end_of_pieces(index)) != at(index).term;
  }
  /// The piece at `index`, with the effects that applying it has: none for a
  /// fragment, and otherwise also those of the fragments before it.
  entry joined_piece(uint64_t index) const;
  /// The same, but without effects if the piece was abandoned.
  entry decided_piece(uint64_t index) const;
  /// The newest configuration, committed or not, and its index.
  const configuration& config() const {
    return config_indexes_.empty() ? base_.config : config_at(last_index());
  }
  uint64_t config_index() const {
    return config_indexes_.empty() ? base_.index : config_indexes_.back();
  }
  const configuration& config_at(uint64_t index) const;
  /// The memory of the entries after `first`, up to and including `last`.
  uint64_t bytes_between(uint64_t first, uint64_t last) const {
    return offset_at(last) - offset_at(first);
  }

  void append(entry x);
  /// Removes all entries after `index`.
  void truncate_after(uint64_t index);
  /// Makes `index` the base, but keeps fragments as long as their last piece.
  void trim_to(uint64_t index);
  void reset(log_base base);

private:
  struct slot {
    entry value;
    uint64_t end_offset;
  };

  uint64_t offset_at(uint64_t index) const;

  log_base base_;
  uint64_t base_offset_ = 0;
  std::deque<slot> slots_;
  std::vector<uint64_t> config_indexes_;
};

} // namespace covey::core::raft
