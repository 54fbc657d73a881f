#include "covey/storage/wiredtiger/cursor.hpp"

namespace covey::storage {

bool wiredtiger_cursor::find(std::string_view key) {
  if (error_ != 0)
    return false;
  auto wanted = item(key);
  cursor_->set_key(cursor_, &wanted);
  return moved(cursor_->search(cursor_));
}

bool wiredtiger_cursor::seek_ceiling(std::string_view from) {
  return error_ == 0 && moved(seek(cursor_, from));
}

bool wiredtiger_cursor::seek_floor(std::string_view key) {
  if (error_ != 0)
    return false;
  auto wanted = item(key);
  cursor_->set_key(cursor_, &wanted);
  int order = 0;
  int code = cursor_->search_near(cursor_, &order);
  return moved(code == 0 && order > 0 ? cursor_->prev(cursor_) : code);
}

bool wiredtiger_cursor::next() {
  return error_ == 0 && moved(cursor_->next(cursor_));
}

bool wiredtiger_cursor::previous() {
  return error_ == 0 && moved(cursor_->prev(cursor_));
}

bool wiredtiger_cursor::insert(std::string_view key, std::string_view value) {
  if (error_ != 0)
    return false;
  auto key_item = item(key);
  auto value_item = item(value);
  cursor_->set_key(cursor_, &key_item);
  cursor_->set_value(cursor_, &value_item);
  error_ = cursor_->insert(cursor_);
  return error_ == 0;
}

int wiredtiger_cursor::close() {
  if (cursor_ != nullptr) {
    int code = cursor_->close(cursor_);
    cursor_ = nullptr;
    if (error_ == 0)
      error_ = code;
  }
  return error_;
}

bool wiredtiger_cursor::moved(int code) {
  if (code == 0)
    code = cursor_->get_key(cursor_, &key_);
  if (code == 0)
    code = cursor_->get_value(cursor_, &value_);
  if (code != 0 && code != WT_NOTFOUND)
    error_ = block_watch::translate(code);
  return code == 0;
}

} // namespace covey::storage
