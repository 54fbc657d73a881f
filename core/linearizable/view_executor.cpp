#include "covey/core/linearizable/view_executor.hpp"

#include <iterator>

namespace covey::core {

namespace {

/// A series ends after twice this many rows.
constexpr size_t view_units_per_check = 1024;
/// The leader takes the usage at least once in each tick.
constexpr size_t max_unreported_keys = 256 << 10;
constexpr size_t max_unreported_samples = 16 << 10;

} // namespace

void read_usage::add(read_usage& x) {
  if (keys.size() < max_unreported_keys)
    keys.insert(keys.end(), x.keys.begin(), x.keys.end());
  if (samples.size() < max_unreported_samples)
    std::move(x.samples.begin(), x.samples.end(), std::back_inserter(samples));
  x.keys.clear();
  x.samples.clear();
}

view_executor::view_executor() {
  // Work is counted, and not timed: the meter's second check ends the series.
  limits_.cpu_us = [checks = uint64_t{0}]() mutable {
    return ++checks;
  };
  limits_.slice_us = 0;
  limits_.units_per_check = view_units_per_check;
  limits_.small_bytes = max_reply_bytes;
  notes_.hides_pending_writes = true;
}

void view_executor::adopt(const read_basis& basis, uint32_t space) {
  auto& context = basis_.emplace(basis).context;
  context.meter = &meter_;
  // While clocks disagree, no read runs on a view.
  context.clock_doubt_ms = 0;
  context.limits.bytes_returned = context.limits.bytes_read = max_reply_bytes;
  notes_.used_keys = context.eviction.is_on() ? &usage.keys : nullptr;
  space_ = space;
}

void view_executor::begin(const row_snapshot& rows, uint64_t date_ms,
                          uint64_t random) {
  auto& [context, totals] = basis_.value();
  context.now_ms = date_ms;
  context.random = random;
  rows_ = &rows;
  has_missed_ = false;
  commands_ = 0;
  reply_bytes_ = 0;
  meter_.begin_operation();
  db_.emplace(static_cast<row_reader&>(*this), totals, context, notes_)
    .hides_private_key
    = true;
}

std::optional<std::string_view> view_executor::get(std::string_view key) {
  std::optional<std::string_view> result;
  if (!rows_->find(space_, key, buffers_, result))
    has_missed_ = true;
  return result;
}

bool view_executor::run(const procedure& called, const argument_list& arguments,
                        std::string& out) {
  auto& db = db_.value();
  auto start = out.size();
  // Comparing with the last key would only cost time.
  notes_.is_key_checked = false;
  called.on_rows(db, arguments, out);
  ++commands_;
  reply_bytes_ += out.size() - start;
  if (reply_bytes_ > max_reply_bytes || !db.changes().changes().empty()
      || !db.events().empty())
    has_missed_ = true;
  return db.status() == operation_status::ok;
}

bool view_executor::end() {
  auto is_valid
    = db_.value().status() == operation_status::ok && rows_->is_exact();
  db_.reset();
  // A read that met an expired key has noted its removal.
  if (!is_valid)
    notes_.changes = change_list{};
  if (is_valid && basis_.value().context.split.limits.is_automatic)
    usage.samples.push_back({notes_.key_buffer, commands_});
  return is_valid;
}

} // namespace covey::core
