#include "covey/storage/caching_session.hpp"

#include "covey/storage/large_row_cache.hpp"
#include "covey/storage/row_cache.hpp"

#include <string>
#include <utility>

namespace covey::storage {

namespace {

/// Large rows get one part in so many of the memory.
constexpr size_t large_share = 4;

class caching_session final : public session {
public:
  caching_session(std::unique_ptr<session> inner, table_id table, size_t bytes)
    : inner_(std::move(inner)), table_(table),
      rows_(bytes - bytes / large_share), large_(bytes / large_share),
      max_large_bytes_(bytes / large_share) {}

  status begin() override {
    wrote_ = false;
    return inner_->begin();
  }
  status commit() override {
    auto result = inner_->commit();
    if (result != status::ok)
      undo();
    return result;
  }
  void rollback() override {
    inner_->rollback();
    undo();
  }
  void make_room() override {
    inner_->make_room();
  }
  void release_files() override {
    inner_->release_files();
  }
  void skip_damage(bool skips) override {
    inner_->skip_damage(skips);
  }
  void mark_damage(table_id table, const damaged_range& x) override {
    // The cache may have the last copy of a row that the table has lost.
    clear();
    inner_->mark_damage(table, x);
  }

  status get(table_id table, std::string_view key,
             std::string_view& value) override {
    return table == table_ ? get_hashed(table, with_hash(key), value)
                           : inner_->get(table, key, value);
  }
  status get_hashed(table_id table, const hashed_key& key,
                    std::string_view& value) override {
    if (recall(table, key, value))
      return status::ok;
    auto result = inner_->get_hashed(table, key, value);
    if (table == table_ && result == status::ok)
      keep_read(key, value);
    return result;
  }
  std::optional<status> get_in_memory(table_id table, const hashed_key& key,
                                      std::string_view& value) override {
    if (recall(table, key, value))
      return status::ok;
    auto result = inner_->get_in_memory(table, key, value);
    if (table == table_ && result == status::ok)
      keep_read(key, value);
    return result;
  }
  bool recall(table_id table, const hashed_key& key,
              std::string_view& value) override {
    if (table != table_)
      return false;
    if (auto known = rows_.find(key)) {
      value = *known;
      return true;
    }
    const auto* large = large_.find(key.bytes);
    if (large != nullptr)
      value = (last_large_ = *large).view();
    return large != nullptr;
  }
  core::shared_bytes share(std::string_view value) override {
    return value.data() == last_large_.view().data() ? last_large_.slice(value)
                                                     : inner_->share(value);
  }
  void prefetch(table_id table, const std::vector<uint64_t>& hashes) override {
    inner_->prefetch(table, hashes);
    if (table == table_)
      rows_.prefetch(hashes);
  }

  bool needs_disk(table_id table, std::string_view key) override {
    return !(table == table_
             && (rows_.find(key) || large_.find(key) != nullptr))
           && inner_->needs_disk(table, key);
  }
  write_pace pace(table_id table) override {
    return inner_->pace(table);
  }
  status put(table_id table, std::string_view key,
             std::string_view value) override {
    return table == table_ ? put_hashed(table, with_hash(key), value)
                           : inner_->put(table, key, value);
  }
  status put_hashed(table_id table, const hashed_key& key,
                    std::string_view value) override {
    auto result = inner_->put_hashed(table, key, value);
    if (table == table_ && result == status::ok) {
      rows_.keep(key, value);
      large_.forget(key.bytes);
      wrote_ = true;
    }
    return result;
  }
  status remove(table_id table, std::string_view key) override {
    if (table == table_) {
      rows_.forget(key);
      large_.forget(key);
      wrote_ = true;
    }
    return inner_->remove(table, key);
  }
  status
  scan(table_id table, std::string_view from, std::string_view to,
       const std::function<bool(std::string_view key, std::string_view value)>&
         visit) override {
    return inner_->scan(table, from, to, visit);
  }
  status
  scan_backwards(table_id table, std::string_view from, std::string_view to,
                 const std::function<bool(std::string_view, std::string_view)>&
                   visit) override {
    return inner_->scan_backwards(table, from, to, visit);
  }

private:
  /// What was written is not there: that is rare, and costs all that is known.
  void undo() {
    if (std::exchange(wrote_, false))
      clear();
  }
  void clear() {
    rows_.clear();
    large_.clear();
  }
  /// Points `value` at the cached copy of a large row. Writes do not cache such
  /// rows, because they would pay for a copy that may never be read.
  void keep_read(const hashed_key& key, std::string_view& value) {
    if (value.size() <= row_cache::max_row)
      rows_.keep(key, value);
    else if (value.size() <= max_large_bytes_)
      value = (last_large_ = large_.keep(key.bytes, value)).view();
  }

  std::unique_ptr<session> inner_;
  table_id table_;
  row_cache rows_;
  large_row_cache large_;
  size_t max_large_bytes_;
  /// The large row that was read last.
  core::shared_bytes last_large_;
  /// To the table, in the transaction that is open.
  bool wrote_ = false;
};

} // namespace

std::unique_ptr<session> remember_rows(std::unique_ptr<session> inner,
                                       table_id table, size_t bytes) {
  if (bytes == 0)
    return inner;
  return std::make_unique<caching_session>(std::move(inner), table, bytes);
}

} // namespace covey::storage
