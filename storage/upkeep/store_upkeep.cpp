#include "covey/storage/upkeep/store_upkeep.hpp"

#include "covey/core/runs/upkeep_schedule.hpp"
#include "covey/storage/file_system.hpp"
#include "covey/storage/set_aside.hpp"

#include <algorithm>
#include <random>
#include <thread>
#include <tuple>

namespace covey::storage {

namespace {

constexpr std::chrono::milliseconds erasure_poll_period{50};
constexpr uint64_t set_aside_poll_period_s = 5;

uint64_t seconds_since(uint64_t then_s) {
  auto now_s = upkeep_now_s();
  return now_s - std::min(now_s, then_s);
}

} // namespace

store_upkeep::store_upkeep(upkeep_context context)
  : context_(std::move(context)), salt_(std::random_device{}()),
    session_(context_.connection),
    record_(upkeep_record::load(context_.options.directory)),
    published_(record_) {
  thread_.start("covey.upkeep", [this] {
    return step();
  });
}

void store_upkeep::begin(bool is_prepared, uint64_t preparation_s) {
  std::lock_guard<std::mutex> lock{mutex_};
  progress_ = {};
  progress_.is_running = true;
  erasing_s_.reset();
  if (is_prepared)
    erasing_s_ = upkeep_now_s() - std::min(upkeep_now_s(), preparation_s);
  thread_.wake();
}

erasure_progress store_upkeep::progress() const {
  std::lock_guard<std::mutex> lock{mutex_};
  auto result = progress_;
  result.set_aside = set_aside_;
  result.is_due
    = !result.is_running
      && core::runs::is_erasure_due(seconds_since(published_.erased_s),
                                    context_.options.erase_interval_s, salt_);
  return result;
}

void store_upkeep::add_statistics(statistics& out) const {
  std::lock_guard<std::mutex> lock{mutex_};
  out.insert(out.end(),
             {{"scrub_age_s", seconds_since(published_.scrubbed_s)},
              {"scrub_interval_s", context_.options.scrub_interval_s},
              {"erasure_age_s", seconds_since(published_.erased_s)},
              {"erase_interval_s", context_.options.erase_interval_s}});
}

void store_upkeep::look_for_set_aside(uint64_t now_s) {
  looked_s_ = now_s;
  auto found = list_set_aside(context_.options.directory);
  std::lock_guard<std::mutex> lock{mutex_};
  set_aside_ = std::move(found);
}

void store_upkeep::continue_erasure(uint64_t now_s) {
  auto next = progress();
  if (!next.is_running)
    return;
  if (!eraser_)
    eraser_.emplace(context_);
  if (eraser_->step(session_.handle(), thread_.stopping(), next)) {
    eraser_.reset();
    next.is_running = false;
    look_for_set_aside(now_s);
  }
  std::lock_guard<std::mutex> lock{mutex_};
  if (!next.is_running && next.obstacle.empty() && erasing_s_)
    published_.erased_s = record_.erased_s = *erasing_s_;
  progress_ = std::move(next);
}

void store_upkeep::publish_record() {
  {
    std::lock_guard<std::mutex> lock{mutex_};
    published_ = record_;
  }
  auto fields = [](const upkeep_record& x) {
    return std::tie(x.scrubbed_s, x.next_segment, x.erased_s);
  };
  if (context_.connection.disk_full
      || (saved_ && fields(*saved_) == fields(record_)))
    return;
  record_.save(context_.options.directory);
  saved_ = record_;
}

bool store_upkeep::step() {
  auto now_s = upkeep_now_s();
  // The clock may have been set back.
  record_.scrubbed_s = std::min(record_.scrubbed_s, now_s);
  record_.erased_s = std::min(record_.erased_s, now_s);
  if (now_s / set_aside_poll_period_s != looked_s_ / set_aside_poll_period_s)
    look_for_set_aside(now_s);
  auto has_read = scrubber_.step(session_.handle(), now_s);
  losses_.step(session_.handle(), thread_.stopping());
  continue_erasure(now_s);
  publish_record();
  if (eraser_ && !has_read)
    std::this_thread::sleep_for(erasure_poll_period);
  return has_read || eraser_;
}

} // namespace covey::storage
