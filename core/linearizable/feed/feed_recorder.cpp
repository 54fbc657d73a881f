#include "covey/core/linearizable/feed/feed_recorder.hpp"

#include "covey/core/linearizable/rows/patch_rows.hpp"
#include "covey/core/linearizable/rows/string_pieces.hpp"

#include <algorithm>

namespace covey::core {

namespace {

/// Of one operation, unless a single key's old and new value may be larger.
constexpr size_t max_recorded_value_bytes = 16 << 20;

/// A key before or after the operation.
struct key_image {
  bool exists = false;
  key_head head;
  std::string_view value;

  explicit key_image(std::optional<std::string_view> row) {
    if (auto decoded = row ? decode_head(*row, value) : std::nullopt) {
      exists = true;
      head = std::move(*decoded);
    }
  }
};

class operation_recorder {
public:
  operation_recorder(database& db, row_reader& before, feed_log& feed)
    : db_(db), before_(before), feed_(feed) {
    const auto& context = db.context();
    const auto& limits = context.limits;
    if (!context.disk_full)
      room_
        = std::min(std::max(max_recorded_value_bytes, 2 * limits.value_bytes),
                   limits.bytes_written - db.notes().written_bytes);
  }

  void record_flush() {
    auto x = start(feed_record::kind::flush, {});
    if (const auto& split = db_.context().split; split.is_ordered) {
      x.key = split.keys.first;
      x.value
        = db_.context().frozen_slots != 0 ? split.split_key : split.keys.end;
    }
    feed_.append(x);
  }

  void record_key(const std::string& row, const row_layer::change& changed) {
    using kind = feed_record::kind;
    auto key = std::string_view{row}.substr(row_key::kind_prefix_bytes + 2);
    key_image old{before_.get(row)};
    key_image now{changed.value};
    auto has_expired = old.exists && db_.has_expired(old.head);
    if (has_expired || (old.exists && !now.exists)) {
      auto x = start(has_expired ? kind::expiry : kind::remove, key);
      x.type = old.head.kind;
      x.command = command_of(x, changed);
      add_old_value(old, x);
      feed_.append(x);
      old.exists = false;
    }
    if (!now.exists)
      return;
    auto x = start(kind::write, key);
    x.type = now.head.kind;
    x.is_new = !old.exists;
    x.expires_at_ms = now.head.expires_at_ms;
    x.command = command_of(x, changed);
    add_old_value(old, x);
    if (db_.context().feed.content != feed_content::keys)
      x.value = value_of(now, db_.changes(), x);
    if (old.exists && x.type != value_kind::string
        && old.head.collection == now.head.collection)
      add_elements(old, now, x);
    feed_.append(x);
  }

private:
  feed_record start(feed_record::kind what, std::string_view key) const {
    feed_record x;
    x.what = what;
    x.key = key;
    x.version = {db_.context().era, db_.totals().counter};
    x.time_ms = db_.context().latest_ms();
    return x;
  }

  static std::string_view command_of(const feed_record& x,
                                     const row_layer::change& head) {
    return x.type == value_kind::string || x.what == feed_record::kind::expiry
             ? std::string_view{}
             : head.command;
  }

  void add_elements(const key_image& old, const key_image& now,
                    feed_record& x) {
    constexpr size_t max_bytes = 1 << 20;
    auto changes = changed_elements(db_, now.head, old.value, now.value);
    if (!changes)
      return;
    elements_ = encode(*changes);
    if (elements_.size() > std::min(room_, max_bytes))
      return;
    room_ -= elements_.size();
    x.elements = elements_;
  }

  void add_old_value(key_image& old, feed_record& x) {
    if (db_.context().feed.content != feed_content::both)
      return;
    // The next read of a row ends the life of the view.
    if (auto value = value_of(old, before_, x))
      x.old_value = old_value_.assign(*value);
  }

  std::optional<std::string_view> value_of(key_image& image, row_reader& rows,
                                           feed_record& x) {
    auto& head = image.head;
    if (!image.exists || head.kind != value_kind::string)
      return std::nullopt;
    auto size = head.has_pieces() ? head.size : image.value.size();
    if (size > room_) {
      x.omits_values = true;
      return std::nullopt;
    }
    room_ -= size;
    if (!head.has_pieces())
      return image.value;
    // The operation has ended, so its meter must not count these reads.
    auto context = db_.context();
    context.meter = nullptr;
    database reader{rows, db_.totals(), context, db_.notes()};
    return head.value = string_pieces{reader, head}.read(0, size);
  }

  database& db_;
  row_reader& before_;
  feed_log& feed_;
  /// The bytes of values that may still be recorded.
  size_t room_ = 0;
  std::string old_value_;
  std::string elements_;
};

} // namespace

void record_changes(database& db, row_reader& before,
                    const partition_totals& totals, feed_log& feed) {
  operation_recorder recorder{db, before, feed};
  auto generation = db.totals().generation;
  if (generation != totals.generation)
    recorder.record_flush();
  const auto& changes = db.changes().changes();
  auto head_at = [&](uint32_t slot) {
    return changes.lower_bound(row_probe{row_key::head(generation, slot, {})});
  };
  for (auto i = head_at(0), end = head_at(slot_count); i != end; ++i)
    recorder.record_key(i->first, i->second);
  feed.end_operation();
}

} // namespace covey::core
