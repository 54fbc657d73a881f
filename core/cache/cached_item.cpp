#include "covey/core/cache/cached_item.hpp"

#include "covey/core/base/check.hpp"

#include <algorithm>

namespace covey::core {

namespace {

constexpr uint64_t expired_at_once = 1;

} // namespace

std::optional<item> cached_item::find() {
  found_ = log_.find(key_, context_.now_ms);
  if (found_ != nullptr && found_->era < eras_.first_valid)
    remove();
  if (found_ == nullptr)
    return std::nullopt;
  if (log_.sources().is_hidden(found_->source, found_->version,
                               request_.source)) {
    // Other clients must not get it after a write that has missed it.
    if (request_.writes)
      remove();
    found_ = nullptr;
    return std::nullopt;
  }
  return item{found_->value(), found_->expires_at_ms, found_->version,
              found_->idle_s(context_.now_ms), found_->was_read != 0};
}

void cached_item::count_read(bool marks) {
  was_hit_ = found_ != nullptr;
  if (found_ == nullptr || !marks)
    return;
  item_log::note_use(*found_, context_.now_ms);
  found_->was_read = 1;
}

uint64_t cached_item::store(std::string_view value, uint64_t expires_at_ms,
                            uint64_t same_version) {
  if (value.size() > context_.max_value_bytes)
    return 0;
  auto is_same = same_version != 0 && found_ != nullptr;
  auto was_read = is_same && found_->was_read;
  auto source
    = is_same ? static_cast<item_source>(found_->source) : request_.source;
  found_ = log_.store(key_, {value, expires_at_ms, same_version}, eras_.current,
                      context_.now_ms, source);
  if (found_ == nullptr)
    return 0;
  found_->was_read = was_read ? 1 : 0;
  if (request_.has_failed)
    log_.set_expiry(*found_, expired_at_once);
  return found_->version;
}

uint64_t cached_item::set_expiry(uint64_t expires_at_ms) {
  COVEY_CHECK(found_ != nullptr);
  if (request_.has_failed)
    return found_->version;
  log_.set_expiry(*found_, expires_at_ms);
  item_log::note_use(*found_, context_.now_ms);
  return found_->version;
}

void cached_item::remove() {
  log_.remove(key_);
  found_ = nullptr;
}

} // namespace covey::core
