#include "covey/core/linearizable/rows/row_string.hpp"

#include "covey/core/linearizable/rows/string_pieces.hpp"

#include <algorithm>

namespace covey::core {

row_string::row_string(database& db, std::string_view key)
  : db_(db), key_(key) {
  std::string_view value;
  old_ = db.find(key, value);
  if (old_) {
    head_ = *old_;
    head_.value = value;
  }
}

std::string row_string::read(size_t offset, size_t count) {
  if (offset >= size())
    return {};
  count = std::min(count, size() - offset);
  return head_.has_pieces() ? string_pieces{db_, head_}.read(offset, count)
                            : head_.value.substr(offset, count);
}

void row_string::write(size_t offset, std::string_view bytes) {
  auto end = offset + bytes.size();
  if (end > size() || !old_)
    db_.admit_value(end);
  // The zeros before a distant offset must take neither memory nor rows.
  if (!head_.has_pieces()
      && end > std::max(size(), string_pieces::piece_bytes)) {
    auto whole = std::exchange(head_.value, {});
    head_.collection = db_.new_collection(value_kind::string).collection;
    head_.size = whole.size();
    string_pieces{db_, head_}.assign(whole, 0);
  }
  if (!head_.has_pieces())
    return overwrite_part(head_.value, offset, bytes);
  string_pieces{db_, head_}.write(offset, bytes);
  head_.size = std::max<uint64_t>(head_.size, end);
}

void row_string::assign(std::string value) {
  head_ = {};
  head_.value = std::move(value);
}

void row_string::save(uint64_t expires_at_ms) {
  head_.expires_at_ms = expires_at_ms;
  if (head_.kind == value_kind::string && !head_.has_pieces()
      && place_string(db_, head_, head_.value, old_).empty())
    head_.value.clear();
  db_.store(key_, std::move(head_), old_);
}

} // namespace covey::core
