#include "covey/storage/runs/run_table.hpp"

#include "covey/storage/runs/run_files.hpp"

#include <utility>

namespace covey::storage {

run_table::run_table(table_id id, table_view initial, uint64_t log,
                     uint64_t memtable_limit, std::function<void()> on_freeze)
  : id_(id), memtable_limit_(memtable_limit), on_freeze_(std::move(on_freeze)),
    view_(std::make_shared<table_view>(std::move(initial))), log_(log),
    log_uri_(log_uri(id, log)) {}

std::shared_ptr<const table_view> run_table::view() const {
  std::lock_guard<std::mutex> lock{mutex_};
  return view_;
}

write_pace run_table::pace() const {
  std::lock_guard<std::mutex> lock{mutex_};
  auto fill = static_cast<double>(view_->active->bytes())
              / static_cast<double>(memtable_limit_);
  auto rate = core::runs::write_rate(view_->runs->manifest.runs.size(), fill,
                                     view_->frozen || !has_next_log_);
  return {rate.value_or(0), rate == 0};
}

status run_table::begin_write(write_target& out) {
  std::unique_lock<std::mutex> lock{mutex_};
  auto has_room = [this] {
    return view_->active->bytes() < 2 * memtable_limit_;
  };
  room_.wait(lock, [this, &has_room] {
    return has_room() || writing_ || flush_status_ != status::ok;
  });
  if (writing_)
    return status::failed;
  if (!has_room())
    return flush_status_;
  writing_ = true;
  out = {view_->active.get(), &log_uri_};
  return status::ok;
}

void run_table::end_write() {
  std::lock_guard<std::mutex> lock{mutex_};
  writing_ = false;
  freeze_if_due();
}

uint64_t run_table::active_log() const {
  std::lock_guard<std::mutex> lock{mutex_};
  return log_;
}

void run_table::next_log_created() {
  std::lock_guard<std::mutex> lock{mutex_};
  has_next_log_ = true;
  freeze_if_due();
}

bool run_table::has_next_log() const {
  std::lock_guard<std::mutex> lock{mutex_};
  return has_next_log_;
}

void run_table::request_freeze() {
  std::lock_guard<std::mutex> lock{mutex_};
  freeze_requested_ = true;
  freeze_if_due();
}

uint64_t run_table::request_flush() {
  std::lock_guard<std::mutex> lock{mutex_};
  auto has_commits = view_->active->commits() != 0;
  auto next_log = log_ + (has_commits ? 1 : 0);
  freeze_requested_ = freeze_requested_ || has_commits;
  freeze_if_due();
  return next_log;
}

status run_table::await_flush() {
  auto next_log = request_flush();
  std::unique_lock<std::mutex> lock{mutex_};
  auto is_flushed = [this, next_log] {
    return view_->runs->manifest.first_log >= next_log;
  };
  room_.wait(lock, [this, &is_flushed] {
    return is_flushed() || flush_status_ != status::ok;
  });
  return is_flushed() ? status::ok : flush_status_;
}

void run_table::set_flush_status(status x) {
  std::lock_guard<std::mutex> lock{mutex_};
  flush_status_ = x;
  room_.notify_all();
}

void run_table::publish(std::shared_ptr<const run_set> runs, bool flushed) {
  // Declared before the lock, so that the old memtable is freed without it.
  std::shared_ptr<const table_view> old;
  std::lock_guard<std::mutex> lock{mutex_};
  old = view_;
  flushed_bytes_ += flushed ? old->frozen->written_bytes() : 0;
  view_ = std::make_shared<table_view>(
    table_view{old->active, flushed ? nullptr : old->frozen, std::move(runs)});
  ++view_number_;
  freeze_if_due();
}

void run_table::freeze_if_due() {
  auto due = freeze_requested_ || view_->active->bytes() >= memtable_limit_;
  if (!due || writing_ || view_->frozen || !has_next_log_)
    return;
  view_ = std::make_shared<table_view>(table_view{
    std::make_shared<memtable>(memtable_limit_), view_->active, view_->runs});
  ++view_number_;
  log_uri_ = log_uri(id_, ++log_);
  has_next_log_ = false;
  freeze_requested_ = false;
  room_.notify_all();
  on_freeze_();
}

} // namespace covey::storage
