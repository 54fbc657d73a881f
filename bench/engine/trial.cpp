#include "covey/bench/engine/trial.hpp"

#include "covey/bench/engine/interruption.hpp"
#include "covey/bench/engine/own_clock.hpp"
#include "covey/bench/engine/page_cache.hpp"

#include <algorithm>
#include <filesystem>
#include <stdexcept>
#include <sys/stat.h>
#include <thread>

namespace covey::bench {

namespace {

using steady = std::chrono::steady_clock;

/// Rows that fill a store in one transaction.
constexpr uint64_t fill_group = 1000;

/// Merges of an LSM tree may go on for long: they are waited for so long.
constexpr std::chrono::seconds longest_rest{20};

void must(storage::status x, const char* what) {
  if (x != storage::status::ok)
    throw std::runtime_error(std::string{what} + ": " + storage::to_string(x));
}

uint64_t mb(uint64_t n) {
  return n << 20;
}

/// WiredTigerLog.*, and those that are made before they are needed.
bool is_log(const std::string& file) {
  return file.find("log.") != std::string::npos
         || file.find("Log.") != std::string::npos;
}

} // namespace

double load_result::median_rate() const {
  auto sorted = rates;
  std::sort(sorted.begin(), sorted.end());
  return sorted.empty() ? 0 : sorted[sorted.size() / 2];
}

/// An open engine, and the session that is used.
class trial::store {
public:
  explicit store(const storage::wiredtiger_options& options) {
    storage::failure error;
    engine_ = storage::open_wiredtiger(options, error);
    if (!engine_)
      throw std::runtime_error(error.text);
    session_ = engine_->open_session();
  }

  storage::engine& engine() {
    return *engine_;
  }
  void get(const std::string& key) {
    std::string_view ignored;
    must(session_->get(0, key, ignored), "get");
  }
  void begin() {
    must(session_->begin(), "begin");
  }
  void put(const std::string& key, const std::string& value) {
    must(session_->put(0, key, value), "put");
  }
  void commit() {
    must(session_->commit(), "commit");
  }
  /// Since the store was opened.
  uint64_t statistic(const char* wanted) {
    for (const auto& [name, value] : engine_->read_statistics())
      if (name == wanted)
        return value;
    throw std::runtime_error(std::string{"missing statistic "} + wanted);
  }
  /// To tables and log.
  uint64_t written_bytes() {
    return statistic("disk_written_bytes") + statistic("log_written_bytes");
  }
  /// Until a second passes in which nothing is written.
  void rest() {
    auto end = steady::now() + longest_rest;
    for (uint64_t before = 0; steady::now() < end; check_interruption()) {
      auto now = written_bytes();
      if (now == before)
        return;
      before = now;
      std::this_thread::sleep_for(std::chrono::seconds{1});
    }
  }

private:
  std::unique_ptr<storage::engine> engine_;
  std::unique_ptr<storage::session> session_;
};

trial::trial(const setting& what, const trial_plan& plan,
             const std::string& folder)
  : what_(what), plan_(plan), folder_(folder),
    source_(1, plan.value_size, plan.seed),
    row_bytes_(source_.key(0).size() + source_.record().size()),
    rows_(std::max<uint64_t>(mb(plan.data_mb) / row_bytes_, 1)),
    random_(plan.seed) {
  source_ = {rows_, plan.value_size, plan.seed};
  std::filesystem::create_directories(folder_);
}

storage::wiredtiger_options trial::options() const {
  storage::wiredtiger_options result;
  result.directory = folder_;
  result.cache_mb = plan_.cache_mb;
  result.min_free_mb = plan_.min_free_mb;
  result.type = what_.type;
  result.compressor = what_.compressor;
  result.leaf_page_kb = what_.leaf_page_kb;
  return result;
}

void trial::fill() {
  page_cache_limit limit{folder_, mb(plan_.page_cache_mb)};
  store in{options()};
  for (uint64_t i = 0; i < rows_;) {
    check_interruption();
    in.begin();
    for (auto end = std::min(i + fill_group, rows_); i < end; ++i)
      in.put(source_.key(i), source_.record());
    in.commit();
  }
  in.engine().flush();
  in.engine().checkpoint();
  in.rest();
}

void trial::run() {
  page_cache_limit limit{folder_, mb(plan_.page_cache_mb)};
  store in{options()};
  auto warm = steady::now() + std::chrono::seconds{plan_.warm_up_s};
  while (steady::now() < warm)
    in.get(source_.key(uniform_below(random_, rows_)));
  auto before = in.statistic("disk_read_bytes");
  measure(in, load::gets);
  read_bytes_ += in.statistic("disk_read_bytes") - before;
  measure(in, load::overwrites);
  measure(in, load::half);
  in.engine().checkpoint();
  written_bytes_ += in.written_bytes();
}

void trial::measure(store& in, load x) {
  auto& result = results_[static_cast<size_t>(x)];
  own_clock clock;
  auto start = clock.now();
  auto end = steady::now() + std::chrono::seconds{plan_.slice_s};
  uint64_t done = 0;
  uint64_t puts = 0;
  for (; steady::now() < end; ++done) {
    check_interruption();
    auto key = source_.key(uniform_below(random_, rows_));
    auto write = x == load::overwrites || (x == load::half && done % 2 != 0);
    auto began = clock.now();
    if (write)
      overwrite(in, key);
    else
      in.get(key);
    result.latency.record(clock.now() - began);
    if (write && ++puts % plan_.group == 0)
      in.engine().flush();
  }
  auto took = static_cast<double>(clock.now() - start) / 1e9;
  result.rates.push_back(static_cast<double>(done) / took);
}

void trial::overwrite(store& in, const std::string& key) {
  const auto& record = source_.record();
  in.begin();
  in.get(key);
  in.put(key, record);
  in.commit();
  put_bytes_ += key.size() + record.size();
}

double trial::read_for_each_get() const {
  return static_cast<double>(read_bytes_)
         / static_cast<double>(
           std::max<uint64_t>(result(load::gets).latency.count(), 1));
}

double trial::written_for_each_put() const {
  return static_cast<double>(written_bytes_)
         / static_cast<double>(std::max<uint64_t>(put_bytes_, 1));
}

double trial::stored_for_each_put() const {
  uint64_t stored = 0;
  for (const auto& file : std::filesystem::directory_iterator{folder_}) {
    struct stat about {};
    if (!is_log(file.path().filename().string())
        && ::stat(file.path().c_str(), &about) == 0)
      stored += static_cast<uint64_t>(about.st_blocks) * 512;
  }
  return static_cast<double>(stored) / static_cast<double>(rows_ * row_bytes_);
}

} // namespace covey::bench
