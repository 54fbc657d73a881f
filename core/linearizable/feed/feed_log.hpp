// The change feed of one partition, as its leader writes and trims it.

#pragma once

#include "covey/core/linearizable/feed/feed_rows.hpp"

#include <set>
#include <vector>

namespace covey::core {

/// The feed is stored in replicated rows, so a record commits together with its
/// change. The object lasts for one term.
class feed_log {
public:
  using row_writer = std::function<void(std::string_view key,
                                        std::optional<std::string> value)>;

  /// `rows` shows what `put` writes, and outlives this object.
  feed_log(row_reader& rows, row_writer put);

  bool is_damaged() const {
    return is_damaged_;
  }
  /// Opens or closes the feed as the context's settings say, and returns
  /// whether it is open. It must be called before any change is kept, so that
  /// no cursor survives a change without a record.
  bool follow_settings(const execution_context& context) {
    if (!term_gap_)
      choose_term_gap(context);
    if (state_.is_open != context.feed.is_on())
      toggle(context);
    return state_.is_open;
  }
  /// No cursor is valid afterwards.
  void close(const execution_context& context) {
    if (state_.is_open)
      toggle(context);
  }
  /// For the target of a split, before it serves.
  void open_after_split(const execution_context& context);
  /// For the source of a split, once the slots from `slot` on have moved.
  void mark_split(const execution_context& context, uint32_t slot);
  /// Whether the partition may be merged into another: the feed is off or not
  /// open, or has had no record, mark or opening for the retention time.
  bool is_silent(const execution_context& context) const;
  /// Zero if the feed is not open.
  feed_position last_position() const {
    return state_.is_open ? state_.last : feed_position{};
  }
  /// For the target of a merge. Trims a bounded part of the chunks up to the
  /// last split mark, and returns true once no split mark is left.
  bool prepare_merge(const execution_context& context);
  /// For the target of a merge, when it takes over the slots from `slot` up to
  /// `end_slot`. `context` still has its old range, and `last` is the source's
  /// `last_position`. Closes the feed if the merge was not prepared.
  void mark_merge(const execution_context& context, uint32_t slot,
                  uint32_t end_slot, const feed_position& last);
  /// The feed must be open.
  void append(const feed_record& x);
  void end_operation();
  /// Stores what has been appended, so that the rows agree with the result.
  const feed_state& flush();

  /// `member` is woken once, by the next record or by closing the feed.
  void add_waiter(uint32_t member) {
    waiting_.insert(member);
  }
  std::set<uint32_t> take_woken();

  bool has_chores(const feed_settings& settings, uint64_t now_ms,
                  bool may_expire) const;
  /// Deletes up to `budget` chunks that exceed the retention, and returns how
  /// many.
  size_t trim(const execution_context& context, size_t budget);

private:
  void choose_term_gap(const execution_context& context);
  void advance_position(uint64_t era);
  void toggle(const execution_context& context);
  void store_chunk(bool is_partial);
  void store_mark(const execution_context& context, const feed_chunk& mark);
  /// Deletes the oldest chunks, which end at these positions and have `bytes`.
  void drop_chunks(const std::vector<feed_position>& chunks, size_t bytes,
                   uint32_t end_slot);

  row_reader& rows_;
  row_writer put_;
  feed_state state_;
  /// The first position of a term skips this many. A cluster that returns to a
  /// copy of its disks therefore does not repeat the positions that it has
  /// undone, and their readers get `cursor_lost`.
  std::optional<uint64_t> term_gap_;
  bool is_changed_ = false;
  bool is_damaged_ = false;
  /// A trim has run out of its budget.
  bool is_trimming_ = false;
  /// Since the last trim, which may read that much more to keep up.
  size_t stored_bytes_ = 0;
  /// The records that no row has yet.
  feed_chunk chunk_;
  std::string records_;
  std::set<uint32_t> waiting_;
  std::set<uint32_t> woken_;
};

} // namespace covey::core
