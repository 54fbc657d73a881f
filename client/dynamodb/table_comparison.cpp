#include "covey/client/dynamodb/table_comparison.hpp"

#include "covey/client/dynamodb/digest_files.hpp"

#include <set>

namespace covey::client {

namespace {

namespace ddb = core::dynamodb;

constexpr size_t max_suspects = 10'000;
constexpr uint32_t max_batch_get_keys = 100;
constexpr uint64_t max_named_differences = 20;
constexpr int comparison_rounds = 3;
/// For a write to reach its shard, and for the rounding of dates.
constexpr uint64_t stream_delay_ms = 2000;
constexpr std::chrono::milliseconds comparison_wait{20};

using key_list = std::vector<std::string>;
/// By key. A missing item has an empty digest.
using digest_map = std::map<std::string, std::string>;

/// Each table deletes its expired items at a time of its own, so those do not
/// count as differences.
ddb::table_schema schema_with_ttl(copy_context& x) {
  auto result = x.definition.schema;
  result.ttl_attribute = x.source.ttl_attribute();
  return result;
}

class table_comparison {
public:
  table_comparison(copy_context& x, const comparison_hooks& hooks)
    : context_(x), hooks_(hooks), parser_(schema_with_ttl(x)) {}

  comparison_result run();

private:
  void tick();
  void scan_both(digest_files& out);
  digest_map read(remote_table& table, const key_list& keys);
  /// Waits until the target has the writes that `read` has seen in the source.
  /// False if no changes are being applied.
  bool wait_for_changes();
  void recheck(key_list keys);
  void name_difference(const std::string& key, bool is_in_source,
                       bool is_in_target);

  copy_context& context_;
  const comparison_hooks& hooks_;
  ddb::item_parser parser_;
  capacity_limit target_reads_{0};
  uint64_t source_date_ms_ = 0;
  comparison_result result_;
};

void table_comparison::tick() {
  hooks_.tick();
  context_.show_progress([this] {
    return with_count(result_.compared, "item") + " compared";
  });
}

void table_comparison::scan_both(digest_files& out) {
  using side = digest_files::side;
  auto& x = context_;
  std::vector<segment_position> start(x.opts.segments);
  table_scan source{x.source.endpoint(), x.source.name(), start,
                    x.source_reads};
  table_scan target{x.target.endpoint(), x.target.name(), start, target_reads_};
  for (auto is_idle = false; !source.is_finished() || !target.is_finished();) {
    tick();
    auto wait = std::exchange(is_idle, true) ? comparison_wait
                                             : std::chrono::milliseconds{};
    for (auto from : {side::source, side::target}) {
      auto page = (from == side::source ? source : target).take(wait);
      if (!page)
        continue;
      is_idle = false;
      for (const auto& item : page->items)
        out.add(from, parser_.digest_of(item));
      result_.compared += from == side::source ? page->items.size() : 0;
    }
  }
}

digest_map table_comparison::read(remote_table& table, const key_list& keys) {
  auto is_source = &table == &context_.source;
  auto& limit = is_source ? context_.source_reads : target_reads_;
  digest_map result;
  for (auto next = keys.begin(); next != keys.end();) {
    auto count = std::min<ptrdiff_t>(
      keys.end() - next, limit.items_per_request(max_batch_get_keys));
    key_list batch{next, next + count};
    next += count;
    for (auto retries = table.endpoint().retries(); !batch.empty();) {
      tick();
      limit.wait(was_interrupted);
      auto response = table.link().require(
        "BatchGetItem", ddb::batch_get_request(table.name(), batch));
      if (is_source)
        source_date_ms_ = response.date_ms;
      auto left
        = parser_.add_found_items(response.text, response.date_ms, result);
      limit.consume(static_cast<double>(batch.size())
                    + static_cast<double>(response.text.size())
                        / bytes_per_read_unit);
      if (left.size() < batch.size())
        retries.extend(table.endpoint().retry_limit);
      if (!left.empty() && !retries.pause())
        throw error_of(
          table.endpoint(), "BatchGetItem",
          {dynamodb_response::kind::transient, "keys stay unprocessed"});
      batch = std::move(left);
    }
  }
  return result;
}

bool table_comparison::wait_for_changes() {
  auto patience = context_.source.endpoint().retries();
  for (uint64_t last_ms = 0;; tick()) {
    auto applied_ms = hooks_.applied_until_ms();
    if (!applied_ms || *applied_ms >= source_date_ms_ + stream_delay_ms)
      return applied_ms.has_value();
    if (std::exchange(last_ms, *applied_ms) < *applied_ms)
      patience = context_.source.endpoint().retries();
    if (patience.time_left().count() < 0)
      throw tool_error{"the copy applies no changes, so differences cannot be "
                       "confirmed; check the output of --follow"};
    std::this_thread::sleep_for(comparison_wait);
  }
}

void table_comparison::name_difference(const std::string& key,
                                       bool is_in_source, bool is_in_target) {
  if (++result_.different <= max_named_differences)
    context_.say("the item " + key
                 + (!is_in_source  ? " is only in the target"
                    : is_in_target ? " differs"
                                   : " is missing in the target"));
}

void table_comparison::recheck(key_list keys) {
  auto before = read(context_.source, keys);
  auto copies = read(context_.target, keys);
  auto drop_matches = [&keys, &before, &copies] {
    auto matches = [&before, &copies](const std::string& key) {
      return before[key] == copies[key];
    };
    keys.erase(std::remove_if(keys.begin(), keys.end(), matches), keys.end());
  };
  drop_matches();
  std::set<std::string> changed;
  // An item that returns to an earlier value looks unchanged in one round.
  for (int round = 0;
       round < comparison_rounds && !keys.empty() && wait_for_changes();
       ++round) {
    copies = read(context_.target, keys);
    drop_matches();
    auto after = read(context_.source, keys);
    for (const auto& key : keys)
      if (after[key] != before[key])
        changed.insert(key);
    before = std::move(after);
    drop_matches();
  }
  for (const auto& key : keys)
    if (changed.count(key) != 0)
      ++result_.changing;
    else
      name_difference(key, !before[key].empty(), !copies[key].empty());
}

comparison_result table_comparison::run() {
  digest_files digests;
  scan_both(digests);
  key_list suspects;
  auto add_suspect = [this, &suspects](std::string key) {
    suspects.push_back(std::move(key));
    if (suspects.size() == max_suspects)
      recheck(std::exchange(suspects, {}));
  };
  digests.compare(add_suspect, [this] {
    tick();
  });
  recheck(std::move(suspects));
  return result_;
}

} // namespace

comparison_result compare_tables(copy_context& x,
                                 const comparison_hooks& hooks) {
  return table_comparison{x, hooks}.run();
}

} // namespace covey::client
