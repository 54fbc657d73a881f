// A WiredTiger cursor over byte strings, open for the length of a scope.

#pragma once

#include "covey/storage/wiredtiger/block_watch.hpp"

#include <wiredtiger.h>

#include <string>
#include <string_view>

namespace covey::storage {

inline WT_ITEM item(std::string_view bytes) {
  WT_ITEM result{};
  result.data = bytes.data();
  result.size = bytes.size();
  return result;
}

inline std::string_view view(const WT_ITEM& x) {
  return {static_cast<const char*>(x.data), x.size};
}

/// Moves to the first key that is not less than `from`.
inline int seek(WT_CURSOR* cursor, std::string_view from) {
  // WiredTiger refuses an empty key.
  if (from.empty())
    return cursor->next(cursor);
  auto key = item(from);
  cursor->set_key(cursor, &key);
  int order = 0;
  int code = cursor->search_near(cursor, &order);
  return code == 0 && order < 0 ? cursor->next(cursor) : code;
}

/// WiredTiger caches closed cursors, so opening one again is cheap, and unlike
/// a cursor that stays open it does not prevent dropping the file.
///
/// The first error is kept, and later calls then return false. WT_NOTFOUND is
/// no error. A cursor that reads a segment needs a `block_watch`.
class wiredtiger_cursor {
public:
  wiredtiger_cursor(WT_SESSION* session, const std::string& uri,
                    const char* config = nullptr)
    : error_(block_watch::translate(
      session->open_cursor(session, uri.c_str(), nullptr, config, &cursor_))) {}
  ~wiredtiger_cursor() {
    close();
  }
  wiredtiger_cursor(const wiredtiger_cursor&) = delete;
  wiredtiger_cursor& operator=(const wiredtiger_cursor&) = delete;

  bool find(std::string_view key);
  /// Moves to the first key that is not less than `from`.
  bool seek_ceiling(std::string_view from);
  /// Moves to the last key that is not greater than `key`.
  bool seek_floor(std::string_view key);
  bool next();
  bool previous();
  bool insert(std::string_view key, std::string_view value);
  /// Closing a bulk cursor checkpoints and syncs its file. Returns `error()`.
  int close();

  /// Valid until the cursor moves.
  std::string_view key() const {
    return view(key_);
  }
  std::string_view value() const {
    return view(value_);
  }
  int error() const {
    return error_;
  }

private:
  bool moved(int code);

  WT_CURSOR* cursor_ = nullptr;
  int error_;
  WT_ITEM key_{};
  WT_ITEM value_{};
};

} // namespace covey::storage
