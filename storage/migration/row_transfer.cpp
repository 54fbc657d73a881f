#include "covey/storage/migration/row_transfer.hpp"

#include "covey/storage/wiredtiger/config.hpp"

#include <utility>

namespace covey::storage {

namespace {

constexpr size_t transfer_batch_bytes = 1 << 20;

failure unreadable_table(table_id table, status why) {
  if (is_damage(why))
    return {failure_kind::damage,
            "table " + table_name(table) + " has a damaged block"};
  return {failure_kind::passing,
          "table " + table_name(table)
            + " cannot be read: check the disk, then restart the node"};
}

} // namespace

row_source::row_source(engine& from, progress_callback progress)
  : session_(from.open_session()),
    partition_session_(from.open_partition_session()),
    progress_(std::move(progress)) {}

session& row_source::session_for(table_id table) {
  return table == partition_rows_table ? *partition_session_ : *session_;
}

failure row_source::read(table_id table, std::string from,
                         const std::string& to, const row_sink& sink) {
  failure error;
  do {
    auto limit = bytes_ + transfer_batch_bytes;
    std::string next;
    auto visit = [&](std::string_view key, std::string_view value) {
      if (bytes_ >= limit) {
        next = key;
        return false;
      }
      ++rows_;
      bytes_ += key.size() + value.size();
      error = sink(key, value);
      return error.empty();
    };
    if (auto result = session_for(table).scan(table, from, to, visit);
        result != status::ok)
      return unreadable_table(table, result);
    if (error.empty() && progress_ && !progress_(rows_, bytes_))
      error = {failure_kind::passing, "it was cancelled"};
    from = std::move(next);
  } while (error.empty() && !from.empty());
  return error;
}

std::string row_source::first_key(table_id table, const std::string& from,
                                  failure& error) {
  std::string result;
  auto visit = [&result](std::string_view key, std::string_view) {
    result = key;
    return false;
  };
  if (auto outcome = session_for(table).scan(table, from, {}, visit);
      outcome != status::ok)
    error = unreadable_table(table, outcome);
  return result;
}

row_writer::row_writer(std::unique_ptr<session> to) : session_(std::move(to)) {}

failure row_writer::put(table_id table, std::string_view key,
                        std::string_view value) {
  if (uncommitted_bytes_ == 0 && session_->begin() != status::ok)
    return unwritable_store();
  uncommitted_bytes_ += key.size() + value.size();
  if (session_->put(table, key, value) != status::ok)
    return unwritable_store();
  return uncommitted_bytes_ >= transfer_batch_bytes ? commit() : failure{};
}

failure row_writer::commit() {
  if (std::exchange(uncommitted_bytes_, 0) != 0
      && session_->commit() != status::ok)
    return unwritable_store();
  return {};
}

} // namespace covey::storage
