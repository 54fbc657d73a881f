// Consistent reads of a partition over many operations, for backups.

#pragma once

#include "covey/core/linearizable/rows/database.hpp"

namespace covey::core {

/// The ID under which a user's pin is stored. Its high bits identify the user,
/// so that the leader can limit each user's pins.
uint64_t pin_of_user(uint64_t id, std::string_view user);

/// A pin keeps one instant of a partition readable: before a row first changes,
/// its old value is saved in an undo row. Pins and undo rows are replicated
/// like other rows, so they survive a change of leader and take no memory.
class snapshot_pins {
public:
  using row_writer
    = std::function<void(std::string key, std::optional<std::string> value)>;

  static constexpr size_t max_pins = 6;
  static constexpr size_t max_pins_per_user = 4;
  /// A pin is released after this time without a read.
  static constexpr uint64_t idle_limit_ms = 300'000;

  /// Loads the pins from `rows`, which shows what `put` writes. The references
  /// outlive this object. Times are monotonic.
  snapshot_pins(row_reader& rows, row_writer put, leader_notes& notes,
                uint64_t now_ms);

  bool empty() const {
    return pins_.empty();
  }
  /// Does nothing if the pin exists. False if there are too many, or if the
  /// undo rows of an earlier pin with this id are still being deleted.
  bool take(uint64_t id, const partition_totals& totals, uint64_t now_ms);
  /// Whether `take` would succeed.
  bool can_take(uint64_t id);
  void release(uint64_t id);
  void release_all();
  /// The totals at the pinned instant; nothing if there is no such pin.
  std::optional<partition_totals> use(uint64_t id, uint64_t now_ms);
  /// A pin that has exceeded the idle limit.
  std::optional<uint64_t> find_idle(uint64_t now_ms) const;

  /// Saves the current state of any row, which `saved_row` then returns.
  void save_row(uint64_t id, std::string_view key);
  std::optional<std::string_view> saved_row(uint64_t id, std::string_view key);
  /// Must be called before the row `key` changes.
  void preserve(std::string_view key);

private:
  struct pin {
    partition_totals totals;
    uint64_t used_ms = 0;
  };

  row_reader& rows_;
  row_writer put_;
  leader_notes& notes_;
  std::map<uint64_t, pin> pins_;
};

/// The keys and elements as of a pin. A scan also visits the rows that were
/// created since, with an empty value, so that the caller can bound its work.
class pinned_rows final : public row_reader {
public:
  /// `current` outlives this object.
  pinned_rows(row_reader& current, uint64_t id);

  std::optional<std::string_view> get(std::string_view key) override;
  void scan(std::string_view from, std::string_view to,
            const row_visitor& visit) override;
  void scan_backwards(std::string_view from, std::string_view to,
                      const row_visitor& visit) override;
  bool failed() const override {
    return current_.failed();
  }

private:
  row_reader& current_;
  std::string prefix_;
};

} // namespace covey::core
