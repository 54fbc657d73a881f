#include "covey/storage/wiredtiger/session.hpp"

#include "covey/core/base/check.hpp"
#include "covey/storage/wiredtiger/config.hpp"

namespace covey::storage {

namespace {

/// Takes the cursor's position away, whatever happens.
class position_guard {
public:
  explicit position_guard(WT_CURSOR* cursor) : cursor_(cursor) {}
  ~position_guard() {
    cursor_->reset(cursor_);
  }
  position_guard(const position_guard&) = delete;
  position_guard& operator=(const position_guard&) = delete;

private:
  WT_CURSOR* cursor_;
};

/// Moves to the last key that is less than `end`.
int seek_before(WT_CURSOR* cursor, std::string_view end) {
  auto key = item(end);
  cursor->set_key(cursor, &key);
  int order = 0;
  int code = cursor->search_near(cursor, &order);
  return code == 0 && order >= 0 ? cursor->prev(cursor) : code;
}

/// Visits rows from the cursor's position on, which `code` is the result of
/// seeking. Returns WT_NOTFOUND at the end of the scan, or else an error.
template <class Throttle, class Visit, class IsBeyond>
int visit_rows(WT_CURSOR* cursor, int code, int (*step)(WT_CURSOR*),
               Throttle& throttle, const Visit& visit, IsBeyond is_beyond) {
  for (; code == 0; code = step(cursor)) {
    WT_ITEM key{};
    WT_ITEM value{};
    code = cursor->get_key(cursor, &key);
    if (code == 0 && is_beyond(view(key)))
      return WT_NOTFOUND;
    if (code == 0)
      code = cursor->get_value(cursor, &value);
    if (code != 0)
      break;
    throttle.count(key.size + value.size);
    if (!visit(view(key), view(value)))
      return WT_NOTFOUND;
  }
  return code;
}

} // namespace

wiredtiger_session::wiredtiger_session(wiredtiger_connection& connection)
  : connection_(connection), handle_(connection.open_session()) {
  COVEY_CHECK(handle_ != nullptr);
  ++connection_.open_sessions;
}

wiredtiger_session::~wiredtiger_session() {
  rollback();
  appender_.reset();
  // Closes the cursors too.
  handle_->close(handle_, nullptr);
  --connection_.open_sessions;
}

status wiredtiger_session::begin() {
  COVEY_CHECK(!active_);
  throttle_.admit();
  auto result
    = connection_.translate(handle_->begin_transaction(handle_, nullptr));
  active_ = result == status::ok;
  outcome_ = status::ok;
  makes_room_ = false;
  written_bytes_ = 0;
  return result;
}

status wiredtiger_session::commit() {
  COVEY_CHECK(active_);
  // A transaction with a failed call could still be committed without it.
  if (outcome_ != status::ok) {
    rollback();
    return outcome_;
  }
  int code = connection_.commit(handle_, written_bytes_);
  // Some failures leave the transaction open.
  if (code != 0)
    rollback();
  active_ = false;
  return connection_.translate(code);
}

void wiredtiger_session::rollback() {
  if (!active_)
    return;
  active_ = false;
  handle_->rollback_transaction(handle_, nullptr);
}

status wiredtiger_session::get(table_id table, std::string_view key,
                               std::string_view& value) {
  COVEY_CHECK(!key.empty());
  if (!active_)
    throttle_.admit();
  throttle_.count_page();
  auto* cursor = cursor_of(table);
  if (cursor == nullptr)
    return outcome_ = status::failed;
  position_guard guard{cursor};
  auto wanted = item(key);
  cursor->set_key(cursor, &wanted);
  int code = cursor->search(cursor);
  WT_ITEM found{};
  if (code == 0)
    code = cursor->get_value(cursor, &found);
  if (code == 0) {
    buffer_.assign(view(found));
    value = buffer_;
    throttle_.count(value.size());
  }
  auto result = read_result(code);
  if (result != status::ok && result != status::not_found)
    outcome_ = result;
  return result;
}

status wiredtiger_session::read_result(int code) {
  // To make room for what it reads, the engine may have to write.
  auto result = connection_.translate(code);
  return result == status::disk_full ? status::failed : result;
}

status wiredtiger_session::put(table_id table, std::string_view key,
                               std::string_view value) {
  auto* cursor = begin_write(table, key);
  if (cursor == nullptr)
    return outcome_;
  throttle_.count(value.size());
  written_bytes_ += value.size();
  auto bytes = item(value);
  cursor->set_value(cursor, &bytes);
  // A successful insert leaves the cursor without a position.
  int code = cursor->insert(cursor);
  return code == 0 ? status::ok : end_write(cursor, code);
}

status wiredtiger_session::remove(table_id table, std::string_view key) {
  auto* cursor = begin_write(table, key);
  if (cursor == nullptr)
    return outcome_;
  int code = cursor->remove(cursor);
  return end_write(cursor, code == WT_NOTFOUND ? 0 : code);
}

status wiredtiger_session::append(const std::string& uri, std::string_view key,
                                  std::string_view value) {
  COVEY_CHECK(active_);
  if (outcome_ != status::ok)
    return outcome_;
  throttle_.count(value.size());
  written_bytes_ += value.size();
  if (!appender_ || uri != appended_uri_) {
    appended_uri_ = uri;
    appender_.emplace(handle_, uri);
  }
  if (!appender_->insert(key, value)) {
    outcome_ = connection_.translate(appender_->close());
    appender_.reset();
  }
  return outcome_;
}

WT_SESSION* wiredtiger_session::handle() {
  if (!active_)
    throttle_.admit();
  throttle_.count_page();
  // A cached cursor keeps the handle of a dropped file, and WiredTiger's own
  // sweep takes many minutes.
  constexpr uint64_t files_per_sweep = 8;
  if (auto files = connection_.files.created();
      files >= next_cursor_sweep_ && !active_) {
    next_cursor_sweep_ = files + files_per_sweep;
    handle_->reconfigure(handle_, "cache_cursors=false");
    handle_->reconfigure(handle_, "cache_cursors=true");
  }
  return handle_;
}

void wiredtiger_session::disable_cursor_cache() {
  next_cursor_sweep_ = UINT64_MAX;
  handle_->reconfigure(handle_, "cache_cursors=false");
}

status wiredtiger_session::fail(status reason) {
  if (outcome_ == status::ok)
    outcome_ = reason;
  return reason;
}

status wiredtiger_session::admit_write(table_id table) {
  COVEY_CHECK(active_);
  // Rows of our own are few, and keep what is there safe.
  auto refuses = makes_room_ ? connection_.disk_exhausted.load()
                             : connection_.disk_full.load();
  if (outcome_ == status::ok && table != system_table && refuses)
    outcome_ = status::disk_full;
  return outcome_;
}

WT_CURSOR* wiredtiger_session::begin_write(table_id table,
                                           std::string_view key) {
  COVEY_CHECK(!key.empty());
  if (admit_write(table) != status::ok)
    return nullptr;
  auto* cursor = cursor_of(table);
  if (cursor == nullptr) {
    outcome_ = status::failed;
    return nullptr;
  }
  throttle_.count_page();
  written_bytes_ += key.size();
  auto bytes = item(key);
  cursor->set_key(cursor, &bytes);
  return cursor;
}

status wiredtiger_session::end_write(WT_CURSOR* cursor, int code) {
  int reset = cursor->reset(cursor);
  outcome_ = connection_.translate(code != 0 ? code : reset);
  return outcome_;
}

status wiredtiger_session::scan(
  table_id table, std::string_view from, std::string_view to,
  const std::function<bool(std::string_view key, std::string_view value)>&
    visit) {
  COVEY_CHECK(!active_);
  throttle_.admit();
  throttle_.count_page();
  auto* cursor = cursor_of(table);
  if (cursor == nullptr)
    return status::failed;
  position_guard guard{cursor};
  int code = visit_rows(cursor, seek(cursor, from), cursor->next, throttle_,
                        visit, [to](std::string_view key) {
                          return !to.empty() && key >= to;
                        });
  return code == WT_NOTFOUND ? status::ok : read_result(code);
}

status wiredtiger_session::scan_backwards(
  table_id table, std::string_view from, std::string_view to,
  const std::function<bool(std::string_view, std::string_view)>& visit) {
  COVEY_CHECK(!active_ && !to.empty());
  throttle_.admit();
  throttle_.count_page();
  auto* cursor = cursor_of(table);
  if (cursor == nullptr)
    return status::failed;
  position_guard guard{cursor};
  int code = visit_rows(cursor, seek_before(cursor, to), cursor->prev,
                        throttle_, visit, [from](std::string_view key) {
                          return key < from;
                        });
  return code == WT_NOTFOUND ? status::ok : read_result(code);
}

WT_CURSOR*& wiredtiger_session::cursor_slot(table_id table) {
  COVEY_CHECK(table == system_table || table == partition_log_table);
  return table == system_table ? system_cursor_ : log_cursor_;
}

int wiredtiger_session::open_table(table_id table) {
  auto*& cursor = cursor_slot(table);
  if (cursor != nullptr)
    return 0;
  return handle_->open_cursor(handle_, table_uri(table).c_str(), nullptr,
                              nullptr, &cursor);
}

WT_CURSOR* wiredtiger_session::cursor_of(table_id table) {
  if (open_table(table) != 0)
    return nullptr;
  return cursor_slot(table);
}

} // namespace covey::storage
