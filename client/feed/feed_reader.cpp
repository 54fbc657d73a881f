// The phases of a feed reader: finding the partitions, scanning, following.

#include "covey/client/feed/feed_follower.hpp"
#include "covey/client/feed/feed_scan.hpp"

#include <algorithm>
#include <thread>

namespace covey::client {

class feed_reader::impl {
public:
  impl(client& kv, feed_options options)
    : kv_(kv), options_(std::move(options)) {}

  bool next(feed_batch& out) {
    if (has_failed_ || (follower_ && follower_->is_done()))
      return false;
    out = follower_ ? follower_->next() : prepare();
    has_failed_ = !out.ok() && !is_retryable(out.code);
    return true;
  }

  std::string cursor() const {
    auto text
      = follower_ ? feed_cursor_text(follower_->shards()) : std::string{};
    return text.empty() ? text : text + feed_filter_suffix(options_);
  }

private:
  static feed_batch bad_cursor(const std::string& problem) {
    feed_batch result;
    result.code = errc::bad_message;
    result.text = "the cursor " + problem;
    return result;
  }

  bool has_key() const {
    return !options_.key.empty();
  }
  /// Whether no partition follows one that ends at this slot.
  bool is_last(uint32_t end_slot) const {
    return has_key() || end_slot >= core::slot_count;
  }
  bool has_all_shards() const {
    return !shards_.empty() && is_last(shards_.back().end_slot);
  }
  bool has_located_all() const {
    return !ends_.empty() && is_last(located_end_);
  }

  feed_batch resume() {
    std::string_view text = options_.cursor;
    auto suffix = std::min(text.find('/'), text.size());
    shards_ = parse_feed_cursor(text.substr(0, suffix));
    if (shards_.empty())
      return bad_cursor("is malformed; pass it on exactly as a reader gave it");
    if (text.substr(suffix) != feed_filter_suffix(options_))
      return bad_cursor(
        "was made for another key or prefix; use it only with that one");
    if (has_key() ? shards_.size() > 1
                  : shards_.front().first_slot != 0 || !has_all_shards())
      return bad_cursor(
        "is incomplete; pass it on exactly as a reader gave it");
    return {};
  }

  feed_batch locate_next() {
    feed_batch result;
    auto reply = locate_in_feed(kv_, options_, located_end_, 0);
    if (take_feed_error(reply, result))
      return result;
    const auto& page = reply.feed();
    ends_[page.first_slot()] = position_of(page);
    located_end_ = page.end_slot();
    key_slot_ = page.key_slot();
    if (!options_.cursor.empty() || options_.start == feed_start::scan)
      return result;
    // The oldest records of an added partition's keys are in its ancestors.
    if (options_.start == feed_start::now)
      shards_.push_back(shard_of(page));
    else if (shards_.empty() || shards_.back().first_slot != page.root_slot())
      shards_.push_back({page.root_slot(), page.end_slot(), {}});
    else
      shards_.back().end_slot = page.end_slot();
    return result;
  }

  feed_batch scan_page() {
    if (!scan_)
      scan_.emplace(kv_, options_,
                    shards_.empty() ? key_slot_ : shards_.back().end_slot);
    auto result = scan_->next();
    if (result.ok() && !result.partial) {
      shards_.push_back(scan_->shard());
      scan_.reset();
    }
    return result;
  }

  /// Finds all partitions, or reads one page of the scan.
  feed_batch prepare() {
    if (!options_.cursor.empty() && shards_.empty())
      if (auto result = resume(); !result.ok())
        return result;
    for (;;) {
      std::this_thread::sleep_until(retries_.not_before());
      auto sent = std::chrono::steady_clock::now();
      auto result = has_located_all() ? scan_page() : locate_next();
      if (!result.ok()) {
        if (retries_.note_failure(result.code, sent, options_.request.timeout))
          return result;
        continue;
      }
      retries_ = {};
      if (!has_located_all())
        continue;
      if (has_all_shards())
        follower_.emplace(kv_, options_, shards_, std::move(ends_), key_slot_);
      return result;
    }
  }

  client& kv_;
  feed_options options_;
  /// Where following starts.
  std::vector<feed_shard> shards_;
  /// The newest position of each partition, by its first slot.
  std::map<uint32_t, key_version> ends_;
  uint32_t located_end_ = 0;
  /// 0 without a key.
  uint32_t key_slot_ = 0;
  feed_retries retries_;
  std::optional<feed_scan> scan_;
  std::optional<feed_follower> follower_;
  bool has_failed_ = false;
};

feed_reader::feed_reader(client& kv, feed_options options)
  : impl_(std::make_unique<impl>(kv, std::move(options))) {}

feed_reader::~feed_reader() = default;

bool feed_reader::next(feed_batch& batch) {
  return impl_->next(batch);
}

std::string feed_reader::cursor() const {
  return impl_->cursor();
}

} // namespace covey::client
