#include "covey/core/linearizable/splits/split_driver.hpp"

#include <algorithm>
#include <utility>

namespace covey::core {

namespace {

constexpr uint64_t split_pause_ms = 20;
constexpr uint64_t max_target_silence_ms = 15'000;
/// The copy may be this far ahead of its rate, because pauses end on ticks.
constexpr uint64_t split_burst_us = 100'000;

} // namespace

split_driver::split_driver(const keyspace& ks) : keyspace_(ks.name) {
  if (const auto& merge = ks.layout.merge) {
    split_ = merge->era;
    source_ = merge->source;
    target_ = merge->target;
    is_merge_ = true;
    return;
  }
  const auto& pending = ks.layout.pending.value();
  split_ = pending.target.era;
  source_ = pending.source;
  target_ = pending.target.id;
}

std::optional<split_driver::request>
split_driver::next_request(uint64_t now_ms) {
  if (is_in_flight_ || decision_)
    return std::nullopt;
  // A chunk never waits, because the source may have frozen its range.
  auto has_chunk = chunk_.what != split_chunk::kind::not_ready;
  if (!has_chunk
      && (now_ms < not_before_ms_
          || (step_ == step::export_chunk
              && paid_us_ > now_ms * 1000 + split_burst_us)))
    return std::nullopt;
  is_in_flight_ = true;
  if (step_ == step::import_chunk)
    return request{
      target_, true,
      encode_operation(import_request{split_, std::exchange(chunk_, {})})};
  // As a read, so that the source does not log the chunk as a result.
  return request{source_, false,
                 encode_operation(
                   export_request{split_, next_, step_ == step::check_source})};
}

void split_driver::decide(end_split::outcome what, std::string reason) {
  decision_ = {keyspace_, split_, what};
  reason_ = std::move(reason);
}

void split_driver::on_shortage(space_shortage x) {
  decision_ = {keyspace_, split_,
               x.may_fit_elsewhere ? end_split::outcome::relocate
                                   : end_split::outcome::cancel,
               std::move(x.voters)};
  reason_ = std::move(x.reason);
}

void split_driver::start_over(uint64_t now_ms) {
  step_ = step::import_chunk;
  not_before_ms_ = now_ms + split_pause_ms;
}

void split_driver::take_chunk(split_chunk x, uint64_t now_ms,
                              uint64_t bytes_per_s) {
  if (x.what >= split_chunk::kind::broken && is_merge_)
    return decide(end_split::outcome::cancel,
                  "the partition exceeds the limits of 4 MB and 20,000 rows or "
                  "has the IDs of more than 100,000 recent writes, its change "
                  "feed has had a record within the retention time, or the "
                  "partition before it was not ready");
  if (x.what >= split_chunk::kind::broken)
    return decide(step_ == step::check_source ? end_split::outcome::relocate
                                              : end_split::outcome::restart,
                  step_ == step::check_source
                    ? "the new partition did not respond during the hand-over"
                    : "the partition has changed its leader, was flushed, or "
                      "has had too many writes while the copy was stalled");
  if (x.what == split_chunk::kind::not_ready
      || x.what == split_chunk::kind::waiting)
    start_over(now_ms);
  if (bytes_per_s != 0)
    paid_us_ = std::max(paid_us_, now_ms * 1000)
               + x.scanned_bytes * 1'000'000 / bytes_per_s;
  step_ = step::import_chunk;
  copied_bytes_ += x.effects.size();
  chunk_ = std::move(x);
}

void split_driver::on_result(std::string_view bytes, uint64_t now_ms,
                             uint64_t bytes_per_s) {
  is_in_flight_ = false;
  if (step_ != step::import_chunk)
    return take_chunk(decode_split_chunk(bytes).value_or(split_chunk{}), now_ms,
                      bytes_per_s);
  auto status = decode_import_status(bytes);
  if (!status)
    return on_failure(false, now_ms);
  failing_since_ms_.reset();
  if (status->is_complete)
    return decide(end_split::outcome::publish, "");
  next_ = status->next;
  step_ = step::export_chunk;
}

void split_driver::on_failure(bool disk_is_full, uint64_t now_ms) {
  is_in_flight_ = false;
  if (step_ == step::import_chunk)
    failing_since_ms_ = failing_since_ms_.value_or(now_ms);
  if (step_ == step::import_chunk
      && now_ms >= failing_since_ms_.value_or(now_ms) + max_target_silence_ms)
    decide(end_split::outcome::relocate,
           "the receiving partition does not respond; start the members that "
           "are down");
  else if (disk_is_full)
    decide(
      end_split::outcome::relocate,
      "the disks of the receiving partition's replicas are full; free space or "
      "add a node");
  else if (step_ == step::import_chunk)
    // A frozen range must not wait for a target that has failed.
    step_ = step::check_source;
  else
    start_over(now_ms);
}

} // namespace covey::core
