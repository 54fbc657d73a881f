#include "covey/storage/runs/row_session.hpp"

#include "covey/core/base/check.hpp"
#include "covey/core/base/hash.hpp"
#include "covey/storage/runs/merged_rows.hpp"

#include <utility>

namespace covey::storage {

namespace {

class row_session final : public session {
public:
  using visitor = std::function<bool(std::string_view, std::string_view)>;

  row_session(std::unique_ptr<wiredtiger_session> trees, shared_rows& rows,
              compaction_context* context)
    : trees_(std::move(trees)), rows_(rows), context_(context) {}

  status begin() override {
    return trees_->begin();
  }

  status commit() override {
    auto written = std::exchange(open_, {});
    return written.rows.empty() ? trees_->commit() : commit_to_runs(written);
  }

  void rollback() override {
    trees_->rollback();
    open_ = {};
  }

  void make_room() override {
    trees_->make_room();
  }

  void skip_log() override {
    open_.skips_log = true;
  }

  status save_unlogged_rows() override {
    return rows_.table().await_flush();
  }

  bool may_drop_rows() override {
    // Every flush and merge writes the list.
    constexpr size_t max_ranges = 4096;
    return context_ != nullptr
           && rows_.table().view()->runs->manifest.dropped.size() < max_ranges;
  }

  status drop_rows(std::string_view from, std::string_view to) override {
    return context_ == nullptr
             ? status::failed
             : drop_from_runs(*context_, *trees_, rows_.table(), from, to);
  }

  void skip_damage(bool skips) override {
    skips_damage_ = skips;
  }

  void mark_damage(table_id table, const damaged_range& x) override {
    if (table == partition_rows_table)
      rows_.table().view()->runs->mark_damage(x);
  }

  write_pace pace(table_id table) override {
    return table == partition_rows_table ? rows_.table().pace() : write_pace{};
  }

  status get(table_id table, std::string_view key,
             std::string_view& value) override {
    if (table != partition_rows_table)
      return trees_->get(table, key, value);
    COVEY_CHECK(open_.rows.empty());
    auto found = presence::absent;
    int code = repeat_after_repair([&] {
      found = presence::absent;
      return look_up(*rows_.table().view(), key, found);
    });
    if (code != 0)
      return trees_->fail(status_of_read(code));
    value = buffer_;
    return found == presence::present ? status::ok : status::not_found;
  }

  status put(table_id table, std::string_view key,
             std::string_view value) override {
    return table == partition_rows_table ? write({key, value, false})
                                         : trees_->put(table, key, value);
  }

  status remove(table_id table, std::string_view key) override {
    return table == partition_rows_table ? write({key, {}, true})
                                         : trees_->remove(table, key);
  }

  status scan(table_id table, std::string_view from, std::string_view to,
              const visitor& visit) override {
    if (table != partition_rows_table)
      return trees_->scan(table, from, to, visit);
    if (skips_damage_)
      return scan_table(trees_->handle(), rows_.table(), from, to, true, visit);
    return scan_runs({std::string{from}, std::string{to}}, false, visit);
  }

  status scan_backwards(table_id table, std::string_view from,
                        std::string_view to, const visitor& visit) override {
    if (table != partition_rows_table)
      return trees_->scan_backwards(table, from, to, visit);
    return scan_runs({std::string{from}, std::string{to}}, true, visit);
  }

private:
  /// What a transaction writes to `partition_rows_table`.
  struct transaction {
    /// Packed.
    std::string rows;
    bool skips_log = false;
  };

  status write(const packed_row& row) {
    COVEY_CHECK(!row.key.empty());
    auto result = trees_->admit_write(partition_rows_table);
    if (result == status::ok)
      core::runs::append_row(open_.rows, row);
    return result;
  }

  status commit_to_runs(const transaction& x) {
    auto& table = rows_.table();
    std::lock_guard<std::mutex> lock{rows_.write_mutex()};
    run_table::write_target target;
    if (auto result = table.begin_write(target); result != status::ok) {
      trees_->rollback();
      return result;
    }
    auto view = table.view();
    std::string_view rest = x.rows;
    // Most elements leave a queue before they are written out, and need no
    // deletion marker.
    for (packed_row row; core::runs::take_row(rest, row);)
      if (!row.deleted || view->may_contain(row.key))
        target.rows->write(row);
    // Even without rows: recovery counts the commits to find the next key.
    std::string key;
    core::byte_writer{key}.u64(target.rows->commits());
    trees_->append(
      *target.log_uri, key,
      std::string_view{x.rows.data(), x.skips_log ? 0 : x.rows.size()});
    auto result = trees_->commit();
    trees_->release_files();
    if (result == status::ok) {
      target.rows->commit();
      rows_.note_commit(x.rows);
    } else {
      target.rows->rollback();
    }
    table.end_write();
    return result;
  }

  /// Puts the value in `buffer_`, and returns WiredTiger's error code.
  int look_up(const table_view& view, std::string_view key, presence& found) {
    if (auto row = view.find_in_memory(key, view.active->commits())) {
      found = row->deleted ? presence::deleted : presence::present;
      buffer_.assign(row->value);
      return 0;
    }
    auto hash = core::hash64(key);
    for (const auto& run : view.runs->manifest.runs)
      if (const auto* info = view.runs->candidate(run, key, hash)) {
        int code = view.runs->files.at(info->id)->get(trees_->handle(), key,
                                                      found, buffer_);
        if (code != 0 || found != presence::absent)
          return code;
      }
    return 0;
  }

  /// Remembers the markers at the start of a scan, so that later scans skip
  /// them. Within a long gap the scan starts again, which remembers that too.
  status scan_runs(shared_rows::scan_range range, bool is_descending,
                   const visitor& visit) {
    constexpr size_t long_gap_markers = 256;
    for (;;) {
      range = rows_.begin_scan(range.from, range.to, is_descending);
      if (!range.to.empty() && range.from >= range.to)
        return status::ok;
      merged_rows rows{trees_->handle(), range.from, range.to,
                       is_descending ? merged_rows::order::descending
                                     : merged_rows::order::ascending};
      rows.add(rows_.table());
      packed_row row;
      size_t markers = 0;
      for (auto has_row = find_first_row(rows, range, is_descending, row);
           has_row; has_row = rows.next(row)) {
        markers = row.deleted ? markers + 1 : 0;
        if (row.deleted ? markers == long_gap_markers
                        : !visit(row.key, row.value))
          break;
      }
      if (markers < long_gap_markers)
        return status_of_read(rows.error());
      (is_descending ? range.to : range.from) = row.key;
    }
  }

  bool find_first_row(merged_rows& rows, const shared_rows::scan_range& range,
                      bool is_descending, packed_row& row) {
    constexpr size_t min_remembered_markers = 32;
    size_t markers = 0;
    auto has_row = rows.next(row);
    for (; has_row && row.deleted; ++markers)
      has_row = rows.next(row);
    if (markers >= min_remembered_markers && rows.error() == 0) {
      auto gap = range;
      if (has_row && !is_descending)
        gap.to = row.key;
      else if (has_row)
        gap.from.assign(row.key).push_back('\0');
      rows_.note_empty(gap);
    }
    return has_row;
  }

  std::unique_ptr<wiredtiger_session> trees_;
  shared_rows& rows_;
  compaction_context* context_;
  transaction open_;
  bool skips_damage_ = false;
  std::string buffer_;
};

} // namespace

std::unique_ptr<session>
make_row_session(std::unique_ptr<wiredtiger_session> trees, shared_rows& rows,
                 compaction_context* context) {
  return std::make_unique<row_session>(std::move(trees), rows, context);
}

} // namespace covey::storage
