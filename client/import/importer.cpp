#include "covey/client/import/importer.hpp"

#include "covey/client/backup/record_parts.hpp"
#include "covey/client/common/report.hpp"
#include "covey/core/base/bytes.hpp"
#include "covey/core/base/hash.hpp"
#include "covey/core/leaderless/mergeable/visible_entries.hpp"
#include "covey/core/leaderless/records/record.hpp"

#include <algorithm>

namespace covey::client {

namespace {

/// Nodes take a larger value that a key has already for another one.
constexpr size_t compared_by_nodes = 64 << 10;

/// Lets a caller that waits show progress and notice an interrupt.
constexpr std::chrono::milliseconds max_window_wait{200};

} // namespace

uint64_t import_counts::failures() const {
  uint64_t sum = 0;
  for (auto& [code, count] : failed)
    sum += count;
  return sum;
}

void import_counts::add(const import_counts& other) {
  acknowledged += other.acknowledged;
  for (const auto& [code, count] : other.failed)
    failed[code] += count;
}

uint64_t mark_of(const record_fields& x) {
  std::string rest;
  core::byte_writer out{rest};
  out.u64(x.expires_at_ms);
  out.u8(x.sibling ? 1 : 0);
  return core::hash64(x.value, core::hash64(rest));
}

std::string default_ttl_warning(const wire::KeyspaceStatus& keyspace) {
  if (keyspace.default_ttl_s() == 0)
    return {};
  return "covey: import: warning: keys without an expiry time get the default "
         "TTL of keyspace "
         + keyspace.name() + ", " + std::to_string(keyspace.default_ttl_s())
         + " s. To keep them, import into a keyspace without one.";
}

bool has_expired(uint64_t expires_at_ms) {
  return expires_at_ms != 0 && expires_at_ms <= wall_clock_ms();
}

bool has_expired(const std::string& record) {
  auto r = core::decode_record(record);
  if (r && core::has_entries(*r))
    return core::visible_entries{*r, {wall_clock_ms(), 0}}.elements.empty();
  return r
         && std::all_of(r->siblings.begin(), r->siblings.end(),
                        [](const core::sibling& s) {
                          return s.tombstone || has_expired(s.expires_at_ms);
                        });
}

std::string refusal_line(const std::string& key, const result& answer) {
  return for_terminal("covey: key '" + key + "' was not stored: "
                      + to_string(answer.code) + ": " + answer.text + '.');
}

bool importer::wait_until_below(size_t count) {
  // A full window has requests in flight, besides the keys that wait for one.
  if (count < limit_ || bulk_.is_due())
    bulk_.flush();
  std::unique_lock<std::mutex> guard{mutex_};
  if (size_ >= count) {
    auto until = clock::now() + max_window_wait;
    changed_.wait_until(guard, retries_.empty()
                                 ? until
                                 : std::min(until, retries_.begin()->first));
  }
  while (!retries_.empty() && retries_.begin()->first <= clock::now()) {
    auto due = retries_.extract(retries_.begin());
    guard.unlock();
    send(std::move(due.mapped()));
    guard.lock();
  }
  return size_ < count;
}

void importer::drain() {
  while (!wait_until_below(1)) {
  }
}

void importer::put(record_fields what) {
  while (!wait_until_below(limit_)) {
  }
  put_now(std::move(what), 0);
}

void importer::put_now(record_fields what, uint64_t line) {
  auto r = std::make_shared<record>();
  r->what = std::move(what);
  r->line = line;
  r->request = kv_.new_request_id();
  {
    std::lock_guard<std::mutex> guard{mutex_};
    ++size_;
    auto [key, is_first] = keys_.try_emplace(r->what.key);
    if (!is_first) {
      key->second.push_back(std::move(r));
      return;
    }
  }
  if (!begin_in_bulk(r))
    begin(std::move(r));
}

bool importer::begin_in_bulk(const record_ptr& r) {
  const auto& what = r->what;
  bulk_writer::entry x{what.key, what.value, what.expires_at_ms};
  std::optional<core::record> stored;
  if (mode_ == import_mode::insert && options_.standby == 0) {
    stored = core::decode_record(what.value);
    if (!stored || core::has_entries(*stored) || stored->siblings.size() != 1
        || stored->siblings.front().tombstone)
      return false;
    const auto& only = stored->siblings.front();
    x = {what.key, only.value, only.expires_at_ms, true};
  } else if (mode_ != import_mode::plain && mode_ != import_mode::overwrite) {
    return false;
  }
  if (what.sibling || has_expired(x.expires_at_ms))
    return false;
  return bulk_.add(x, [this, r](const result* outcome) {
    if (outcome == nullptr || (!outcome->ok() && restores()))
      return begin(r);
    // No retry follows: under another request ID, it could be applied twice.
    r->retries = retry_schedule{retry_schedule::duration{0}};
    answered(r, result{*outcome});
  });
}

void importer::begin(record_ptr r) {
  r->retries = retry_schedule{options_.timeout};
  send(std::move(r));
}

request_options importer::options_for(const record& r) const {
  auto how = options_;
  how.timeout = r.retries.time_left();
  return how;
}

bool importer::is_settled(const record& r, const result& found) const {
  const auto& values = found.values;
  if (fills_gaps())
    return !values.empty();
  auto same = std::find(values.begin(), values.end(), r.what.value);
  if (same == values.end())
    return false;
  auto place = static_cast<size_t>(same - values.begin());
  auto expires
    = place < found.expires_at_ms.size() ? found.expires_at_ms[place] : 0;
  if (mode_ != import_mode::overwrite)
    return true;
  return values.size() == 1 && expires == r.what.expires_at_ms;
}

void importer::look(record_ptr r) {
  auto how = options_for(*r);
  auto key = r->what.key;
  kv_.get(std::move(key), how, [this, r = std::move(r)](result&& answer) {
    if (!answer.ok() || is_settled(*r, answer)) {
      answered(r, std::move(answer));
      return;
    }
    r->looked = true;
    if (answer.linearizable)
      answer.context.clear();
    r->deleted = mode_ == import_mode::complete && !answer.context.empty();
    if (mode_ == import_mode::overwrite && !r->what.sibling)
      r->context = std::move(answer.context);
    send(r);
  });
}

void importer::look_again(record_ptr r) {
  auto how = options_for(*r);
  auto key = r->what.key;
  kv_.get(std::move(key), how, [this, r = std::move(r)](result&& answer) {
    r->deleted = answer.values.empty();
    // Without a context there is no deletion, only a replica that lags.
    if (r->deleted && revives())
      r->deleted = !answer.linearizable && !answer.context.empty()
                   && !has_expired(r->what.value);
    answered(r, std::move(answer));
  });
}

bool importer::is_merged_key(const record& r, const result& answer) const {
  return accepts_merged_keys_
         && (answer.code == errc::too_many_siblings
               ? r.what.sibling
               : answer.code == errc::value_too_large
                   && core::kind_of(r.what.value) != core::value_kind::string);
}

void importer::restore_merged_key(record_ptr r, result&& refusal) {
  auto key = r->what.key;
  auto restore = [this, r = std::move(r),
                  refusal = std::move(refusal)](result&& found) mutable {
    const auto& what = r->what;
    const auto& values = found.values;
    if (!found.ok() || std::count(values.begin(), values.end(), what.value) > 0)
      return answered(r, std::move(found));
    // A restore does not replace a value.
    if (!values.empty() && refusal.code != errc::too_many_siblings) {
      refusal.text += "; it can be imported only if the key does not exist";
      return answered(r, std::move(refusal));
    }
    kv_.restore(what.key,
                part_record(what.value, what.expires_at_ms, r->request), true,
                options_, [this, r](result&& answer) {
                  answered(r, std::move(answer));
                });
  };
  kv_.get(std::move(key), options_, std::move(restore));
}

void importer::send(record_ptr r) {
  // A sibling replaces nothing: the line before it has.
  auto looks = mode_ == import_mode::resume || fills_gaps()
               || (mode_ == import_mode::overwrite && !r->what.sibling)
               || r->what.value.size() > compared_by_nodes;
  if (looks && !r->looked && mode_ != import_mode::restore
      && mode_ != import_mode::insert) {
    look(std::move(r));
    return;
  }
  auto how = options_for(*r);
  how.context = r->context;
  how.request = r->request;
  how.expires_at_ms = r->what.expires_at_ms;
  // For nodes that do not know `expires_at_ms`.
  if (r->what.expires_at_ms != 0) {
    auto left = std::chrono::milliseconds{r->what.expires_at_ms}
                - std::chrono::milliseconds{wall_clock_ms()};
    // Less than nothing is left of what has expired; zero would mean for ever.
    how.time_to_live = left.count() != 0 ? left : -std::chrono::milliseconds{1};
  }
  auto key = r->what.key;
  auto value = r->what.value;
  auto done = [this, r = std::move(r)](result&& answer) {
    // A standby refuses reads, and has no deletions that could hide a key.
    if (answer.ok() && (r->deleted || revives()) && options_.standby == 0)
      look_again(r);
    else if (is_merged_key(*r, answer))
      restore_merged_key(r, std::move(answer));
    else
      answered(r, std::move(answer));
  };
  if (restores())
    kv_.restore(std::move(key), std::move(value), revives(), how,
                std::move(done));
  else
    kv_.put(std::move(key), std::move(value), how, std::move(done));
}

bool importer::may_retry(errc code) const {
  if (asks_to_back_off(code))
    return true;
  // A restore is idempotent, and its keyspace may have just been created.
  return restores() && !was_interrupted()
         && (code == errc::unknown_keyspace || code == errc::unavailable
             || code == errc::timed_out || code == errc::connection_lost
             || code == errc::quorum_not_met || code == errc::shutting_down);
}

void importer::refused(record& r, const result& answer) {
  auto count = ++counts_.failed[answer.code];
  if (names_keys_) {
    news_.push_back(refusal_line(r.what.key, answer));
  } else if (restores()
             && (answer.code == errc::too_many_siblings
                 || answer.code == errc::value_too_large)) {
    if (count <= max_named_keys)
      news_.push_back(refusal_line(r.what.key, answer));
  } else if (count == 1) {
    auto where = r.line != 0 ? "line " + std::to_string(r.line) + ": " : "";
    news_.push_back(error_line(
      "import", {answer.code, where + answer.text, true, r.maybe_written}));
  }
  if (r.maybe_written)
    ++counts_.maybe_written;
  if (log_ != nullptr)
    failed_.insert(r.what.key);
  if (keeps_refused_)
    refused_.push_back(r.what);
}

importer::record_ptr importer::next_after(const record& r, result& answer) {
  auto waiting = keys_.find(r.what.key);
  if (waiting->second.empty()) {
    keys_.erase(waiting);
    return nullptr;
  }
  auto next = std::move(waiting->second.front());
  waiting->second.pop_front();
  // It replaces what the line before has written; of several siblings that line
  // knows only one.
  if (mode_ == import_mode::overwrite && answer.ok() && !r.what.sibling
      && !next->what.sibling) {
    next->looked = true;
    next->context = std::move(answer.context);
  }
  return next;
}

void importer::answered(record_ptr r, result&& answer) {
  record_ptr next;
  {
    std::lock_guard<std::mutex> guard{mutex_};
    r->maybe_written = r->maybe_written || answer.maybe_written;
    auto due
      = may_retry(answer.code) ? r->retries.next_attempt() : std::nullopt;
    if (due) {
      retries_.emplace(*due, std::move(r));
    } else {
      --size_;
      if (!answer.ok())
        refused(*r, answer);
      else if (r->deleted)
        ++(revives() ? counts_.hidden : counts_.deleted);
      else if (++counts_.acknowledged;
               log_ != nullptr && failed_.count(r->what.key) == 0)
        acked_.emplace_back(r->what.key, mark_of(r->what));
      next = next_after(*r, answer);
    }
    changed_.notify_one();
  }
  if (next != nullptr)
    begin(std::move(next));
}

bool importer::write_log() {
  std::unique_lock<std::mutex> guard{mutex_};
  auto acked = std::exchange(acked_, {});
  guard.unlock();
  auto ok = true;
  for (const auto& [key, mark] : acked)
    ok = log_->append(key, mark) && ok;
  return ok;
}

void importer::count_key(const std::string& key, const result& outcome) {
  if (outcome.ok())
    ++caller_counts_.acknowledged;
  else if (++caller_counts_.failed[outcome.code] <= max_named_keys
           || names_keys_)
    add_news(refusal_line(key, outcome));
}

import_counts importer::counts() {
  std::lock_guard<std::mutex> guard{mutex_};
  auto sum = counts_;
  sum.add(caller_counts_);
  return sum;
}

void importer::add_news(std::string line) {
  std::lock_guard<std::mutex> guard{mutex_};
  news_.push_back(std::move(line));
}

std::vector<record_fields> importer::take_refused() {
  std::lock_guard<std::mutex> guard{mutex_};
  keeps_refused_ = true;
  return std::exchange(refused_, {});
}

std::vector<std::string> importer::take_news() {
  std::lock_guard<std::mutex> guard{mutex_};
  return std::exchange(news_, {});
}

} // namespace covey::client
