#include "covey/actors/linearizable/replica_rows.hpp"

#include "covey/actors/linearizable/partition_keys.hpp"

#include <utility>

namespace covey {

namespace {

constexpr size_t max_page_rows = 4096;

} // namespace

void replica_rows::open(storage::session& session, storage::row_view view,
                        bool may_miss) {
  session_ = &session;
  view_ = std::move(view);
  may_miss_ = may_miss;
  has_needed_file_ = false;
}

void replica_rows::close() {
  session_ = nullptr;
  view_ = {};
  has_missed_ = false;
}

bool replica_rows::may_read_file() {
  has_needed_file_ = has_needed_file_ || allows_misses_;
  has_missed_ = has_missed_ || (allows_misses_ && may_miss_);
  return !has_missed_;
}

std::optional<std::string_view> replica_rows::get(std::string_view key) {
  auto stored_key = storage::with_hash(partition_key::row(space_, key, key_));
  if (auto row = view_.find_in_memory(stored_key, value_))
    return row->deleted ? std::nullopt : std::optional{row->value};
  if (!may_read_file())
    return std::nullopt;
  std::string_view value;
  auto result = view_.get_from_table(*session_, stored_key, value);
  if (result == storage::status::ok)
    return value;
  if (result != storage::status::not_found
      && (!failed() || storage::is_damage(failure_)))
    failure_ = result;
  return std::nullopt;
}

core::row_damage replica_rows::take_damage() {
  if (!storage::is_damage(failure_))
    return core::row_damage::none;
  return std::exchange(failure_, storage::status::ok) == storage::status::lost
           ? core::row_damage::lost
           : core::row_damage::repairable;
}

void replica_rows::scan(std::string_view from, std::string_view to,
                        const core::row_visitor& visit) {
  if (!failed() && may_read_file())
    failure_ = view_.scan(*session_, partition_key::row(space_, from, key_),
                          partition_key::row(space_, to, end_key_),
                          [&](std::string_view key, std::string_view value) {
                            return visit(key.substr(sizeof(space_)), value);
                          });
}

void replica_rows::scan_backwards(std::string_view from, std::string_view to,
                                  const core::row_visitor& visit) {
  if (!failed() && may_read_file())
    failure_
      = view_.scan_backwards(*session_, partition_key::row(space_, from, key_),
                             partition_key::row(space_, to, end_key_),
                             [&](std::string_view key, std::string_view value) {
                               return visit(key.substr(sizeof(space_)), value);
                             });
}

void replica_rows::fill_page(core::raft::snapshot_step& step,
                             size_t max_bytes) {
  std::string page;
  size_t count = 0;
  scan(step.cursor, "\xff", [&](std::string_view key, std::string_view value) {
    if (page.size() >= max_bytes || ++count > max_page_rows) {
      step.next_cursor = key;
      return false;
    }
    core::append_effect(page, key, value);
    return true;
  });
  step.page = std::move(page);
}

} // namespace covey
