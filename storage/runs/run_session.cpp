#include "covey/storage/runs/run_session.hpp"

#include "covey/core/base/check.hpp"
#include "covey/core/base/hash.hpp"
#include "covey/storage/runs/merged_rows.hpp"

namespace covey::storage {

namespace {

class run_session final : public session {
public:
  run_session(std::unique_ptr<wiredtiger_session> trees,
              const std::vector<std::unique_ptr<run_table>>& tables,
              std::deque<fetched_rows>& fetched)
    : trees_(std::move(trees)), tables_(tables), fetched_(fetched),
      batches_(tables.size()), views_(tables.size()) {}

  ~run_session() override {
    finish(false);
  }

  status begin() override {
    return trees_->begin();
  }

  status commit() override {
    for (auto table : written_) {
      const auto& batch = batches_[table];
      // A memtable starts with the rows of its log, so this key is the highest.
      std::string key;
      core::byte_writer{key}.u64(batch.target.rows->commits());
      trees_->append(*batch.target.log_uri, key, batch.rows);
    }
    auto result = trees_->commit();
    finish(result == status::ok);
    return result;
  }

  void rollback() override {
    trees_->rollback();
    finish(false);
  }

  void make_room() override {
    trees_->make_room();
  }

  void release_files() override {
    trees_->release_files();
  }

  void skip_damage(bool skips) override {
    skips_damage_ = skips;
  }

  void mark_damage(table_id table, const damaged_range& x) override {
    tables_.at(table)->view()->runs->mark_damage(x);
  }

  status get(table_id table, std::string_view key,
             std::string_view& value) override {
    return holds_records(table) ? get_hashed(table, hashed(key), value)
                                : trees_->get(table, key, value);
  }

  status get_hashed(table_id table, const hashed_key& key,
                    std::string_view& value) override {
    auto result = repeat_after_repair([&] {
      return read(table, key, true, value);
    });
    if (result)
      return *result;
    // Damage concerns this key alone, so the transaction can go on.
    return is_damage(read_error_) ? read_error_ : trees_->fail(status::failed);
  }

  std::optional<status> get_in_memory(table_id table, const hashed_key& key,
                                      std::string_view& value) override {
    return read(table, key, false, value);
  }

  void prefetch(table_id table, const std::vector<uint64_t>& hashes) override {
    if (!holds_records(table))
      return;
    auto view = view_of(table);
    for (auto hash : hashes)
      view->active->prefetch(hash);
  }

  bool needs_disk(table_id table, std::string_view key) override {
    return holds_records(table) && !look_up(table, hashed(key), false);
  }

  write_pace pace(table_id table) override {
    return holds_records(table) ? tables_.at(table)->pace() : write_pace{};
  }

  status put(table_id table, std::string_view key,
             std::string_view value) override {
    return holds_records(table) ? put_hashed(table, hashed(key), value)
                                : trees_->put(table, key, value);
  }

  status put_hashed(table_id table, const hashed_key& key,
                    std::string_view value) override {
    return holds_records(table)
             ? write(table, {key.bytes, value, false}, key.hash)
             : trees_->put(table, key.bytes, value);
  }

  status remove(table_id table, std::string_view key) override {
    return holds_records(table)
             ? write(table, {key, {}, true}, core::hash64(key))
             : trees_->remove(table, key);
  }

  status
  scan(table_id table, std::string_view from, std::string_view to,
       const std::function<bool(std::string_view key, std::string_view value)>&
         visit) override {
    if (!holds_records(table))
      return trees_->scan(table, from, to, visit);
    COVEY_CHECK(written_.empty());
    return scan_table(trees_->handle(), *tables_.at(table), from, to,
                      skips_damage_, visit);
  }

  status
  scan_backwards(table_id table, std::string_view from, std::string_view to,
                 const std::function<bool(std::string_view, std::string_view)>&
                   visit) override {
    return trees_->scan_backwards(table, from, to, visit);
  }

private:
  /// The writes of the open transaction to one table.
  struct table_batch {
    run_table::write_target target;
    std::string rows;
  };

  /// The view that was current at the last read. A strong reference would let
  /// an idle session keep replaced memtables and files.
  struct known_view {
    std::weak_ptr<const table_view> view;
    uint64_t number = 0;
  };

  static hashed_key hashed(std::string_view key) {
    return {key, core::hash64(key)};
  }

  /// Takes the table's lock only if its view has been replaced.
  std::shared_ptr<const table_view> view_of(table_id table) {
    auto number = tables_.at(table)->view_number();
    auto& known = views_[table];
    auto result = known.view.lock();
    if (result == nullptr || known.number != number) {
      result = tables_[table]->view();
      known = {result, number};
    }
    return result;
  }

  /// Returns nothing where `look_up` does.
  std::optional<status> read(table_id table, const hashed_key& key,
                             bool may_read, std::string_view& value) {
    if (!holds_records(table))
      return trees_->get(table, key.bytes, value);
    COVEY_CHECK(!key.bytes.empty());
    auto found = look_up(table, key, may_read);
    if (!found)
      return std::nullopt;
    value = buffer_;
    return found == presence::present ? status::ok : status::not_found;
  }

  /// Puts the value in `buffer_`. Nothing if a file could not be read, or had
  /// to be read although `may_read` is false.
  std::optional<presence> look_up(table_id table, const hashed_key& key,
                                  bool may_read) {
    auto view = view_of(table);
    auto is_writer = batches_[table].target.rows != nullptr;
    auto row = view->active->find(key, is_writer ? memtable::uncommitted
                                                 : view->active->commits());
    if (!row && view->frozen)
      row = view->frozen->find(key, memtable::uncommitted);
    if (row) {
      buffer_.assign(row->value);
      return row->deleted ? presence::deleted : presence::present;
    }
    for (const auto& run : view->runs->manifest.runs) {
      const auto* info = view->runs->candidate(run, key.bytes, key.hash);
      if (info == nullptr)
        continue;
      const auto& file = *view->runs->files.at(info->id);
      // A repair would not keep a row that only the cache still has.
      auto found = file.is_damaged() && file.damage().at(key.bytes)
                     ? std::nullopt
                     : fetched_[table].find(file, key.bytes, buffer_);
      if (!found && may_read)
        found = fetch(table, file, key.bytes);
      if (found != presence::absent)
        return found;
    }
    return presence::absent;
  }

  std::optional<presence> fetch(table_id table, const segment& file,
                                std::string_view key) {
    auto found = presence::absent;
    read_error_
      = status_of_read(file.get(trees_->handle(), key, found, buffer_));
    if (read_error_ != status::ok)
      return std::nullopt;
    fetched_[table].keep(file, key, found, buffer_);
    return found;
  }

  status write(table_id table, const packed_row& row, uint64_t hash) {
    COVEY_CHECK(!row.key.empty());
    if (auto result = trees_->admit_write(table); result != status::ok)
      return result;
    auto& batch = batches_.at(table);
    if (batch.target.rows == nullptr) {
      auto result = tables_[table]->begin_write(batch.target);
      if (result != status::ok)
        return trees_->fail(result);
      written_.push_back(table);
    }
    batch.target.rows->write(row, hash);
    core::runs::append_row(batch.rows, row);
    return status::ok;
  }

  void finish(bool committed) {
    for (auto table : written_) {
      auto& batch = batches_[table];
      if (committed)
        batch.target.rows->commit();
      else
        batch.target.rows->rollback();
      batch.target = {};
      batch.rows.clear();
      tables_[table]->end_write();
      // The memtable may have been frozen, which ends its log.
      if (tables_[table]->view_number() != views_[table].number)
        trees_->release_files();
    }
    written_.clear();
  }

  std::unique_ptr<wiredtiger_session> trees_;
  const std::vector<std::unique_ptr<run_table>>& tables_;
  std::deque<fetched_rows>& fetched_;
  /// By table.
  std::vector<table_batch> batches_;
  std::vector<known_view> views_;
  /// The tables that the open transaction has written to.
  std::vector<table_id> written_;
  std::string buffer_;
  /// Of the last `fetch`.
  status read_error_ = status::ok;
  bool skips_damage_ = false;
};

} // namespace

std::unique_ptr<session>
make_run_session(std::unique_ptr<wiredtiger_session> trees,
                 const std::vector<std::unique_ptr<run_table>>& tables,
                 std::deque<fetched_rows>& fetched) {
  return std::make_unique<run_session>(std::move(trees), tables, fetched);
}

} // namespace covey::storage
