// The phases of a feed reader: finding the partitions, scanning, following.

#include "covey/client/feed/feed_follower.hpp"
#include "covey/client/feed/feed_scan.hpp"

#include <algorithm>
#include <thread>

namespace covey::client {

class feed_reader::impl {
public:
  impl(client& kv, feed_options options)
    : kv_(kv), options_(std::move(options)),
      resumed_(parse_feed_cursor(options_.cursor)) {}

  bool next(feed_batch& out) {
    if (has_failed_ || (follower_ && follower_->is_done()))
      return false;
    out = follower_ ? follower_->next() : prepare();
    has_failed_ = !out.ok() && !is_retryable(out.code);
    return true;
  }

  std::string cursor() const {
    return follower_ ? feed_cursor_text(follower_->shards()) : std::string{};
  }

private:
  static feed_batch bad_cursor(const std::string& problem) {
    feed_batch result;
    result.code = errc::bad_message;
    result.text = "the cursor " + problem;
    return result;
  }

  bool has_all_shards() const {
    return !shards_.empty()
           && (!options_.key.empty()
               || shards_.back().end_slot >= core::slot_count);
  }

  feed_batch add_shard() {
    if (!options_.cursor.empty() && resumed_.empty())
      return bad_cursor("is malformed; pass it on exactly as a reader gave it");
    feed_batch result;
    auto reply = locate_in_feed(
      kv_, options_, shards_.empty() ? 0 : shards_.back().end_slot, 0);
    if (take_feed_error(reply, result))
      return result;
    const auto& page = reply.feed();
    feed_shard shard{page.first_slot(), page.end_slot(), {}};
    auto saved = std::find_if(
      resumed_.begin(), resumed_.end(), [&](const auto& x) {
        return x.first_slot <= shard.first_slot && shard.end_slot <= x.end_slot;
      });
    if (saved != resumed_.end())
      shard.position = saved->position;
    else if (!resumed_.empty())
      return bad_cursor("does not cover the partitions to read; use it with "
                        "the keyspace and key that it was made for");
    else if (options_.start == feed_start::now)
      shard.position = position_of(page);
    shards_.push_back(shard);
    ends_.push_back(position_of(page));
    return result;
  }

  feed_batch scan_page() {
    if (!scan_)
      scan_.emplace(kv_, options_, shards_[scanned_]);
    auto result = scan_->next();
    if (result.ok() && !result.partial) {
      shards_[scanned_++].position = scan_->position();
      scan_.reset();
    }
    return result;
  }

  /// Finds all shards, or reads one page of the scan.
  feed_batch prepare() {
    for (;;) {
      std::this_thread::sleep_until(retries_.not_before());
      auto sent = std::chrono::steady_clock::now();
      auto result = has_all_shards() ? scan_page() : add_shard();
      if (!result.ok()) {
        if (retries_.note_failure(result.code, sent, options_.request.timeout))
          return result;
        continue;
      }
      retries_ = {};
      if (!has_all_shards())
        continue;
      auto scans = options_.start == feed_start::scan && resumed_.empty();
      if (!scans || scanned_ == shards_.size())
        follower_.emplace(kv_, options_, std::move(shards_), ends_);
      return result;
    }
  }

  client& kv_;
  feed_options options_;
  /// The shards of the options' cursor.
  std::vector<feed_shard> resumed_;
  std::vector<feed_shard> shards_;
  std::vector<key_version> ends_;
  feed_retries retries_;
  size_t scanned_ = 0;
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
