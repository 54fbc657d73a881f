#include "covey/scanner.hpp"

#include "covey/client/connection/retry_pause.hpp"
#include "covey/messages/errors.hpp"

#include <algorithm>
#include <thread>

namespace covey::client {

namespace {

constexpr auto min_scan_backoff = std::chrono::milliseconds{20};
constexpr auto max_scan_backoff = std::chrono::milliseconds{1000};

} // namespace

scanner::scanner(client& kv, scan_options options, scan_cursor from)
  : kv_(kv), options_(std::move(options)), cursor_(std::move(from)),
    rng_(kv.new_request_id().high) {
  if (options_.range)
    options_.slot = options_.last_slot = std::nullopt;
  if (options_.slot && cursor_.slot < *options_.slot)
    cursor_ = {*options_.slot, {}};
}

bool scanner::next(scan_page& page) {
  using clock = std::chrono::steady_clock;
  auto last = options_.slot ? options_.slot : options_.last_slot;
  auto past = last && cursor_.slot > *last;
  if (cancelled_ || has_ended_ || past || cursor_.at_end())
    return false;
  auto deadline = clock::now() + options_.request.timeout;
  for (uint32_t attempt = 0;; ++attempt) {
    auto how = options_;
    how.request.timeout = std::chrono::duration_cast<std::chrono::milliseconds>(
      deadline - clock::now());
    page = kv_.scan(cursor_, how);
    auto pause = retry_pause(attempt, min_scan_backoff, max_scan_backoff, rng_);
    if (!asks_to_back_off(page.code) || clock::now() + pause >= deadline)
      break;
    std::this_thread::sleep_for(pause);
  }
  if (cancelled_)
    return false;
  has_ended_ = !page.ok();
  if (auto& range = options_.range; range && range->limit != 0) {
    // A hash or set that comes in parts counts at its last one.
    auto is_partial = page.next.element_cursor != 0 && !page.entries.empty();
    range->limit -= std::min<uint64_t>(range->limit, page.entries.size()
                                                       - (is_partial ? 1 : 0));
    has_ended_ = has_ended_ || range->limit == 0;
  }
  cursor_ = page.next;
  return true;
}

} // namespace covey::client
