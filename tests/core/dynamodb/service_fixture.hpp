// The DynamoDB service on the real executors of an ordered keyspace, in memory.

#pragma once

#include "covey/core/cluster/ring/key_limits.hpp"
#include "covey/core/dynamodb/api/service.hpp"
#include "covey/core/dynamodb/rows/procedure.hpp"
#include "covey/tests/core/cluster/changes/keyspace_fixture.hpp"

#include <nlohmann/json.hpp>
#include <random>

namespace covey::core::test {

/// Operations and timers wait in queues, so that a test decides when they run.
class memory_store final : public dynamodb::store {
public:
  using calls = std::vector<dynamodb::store_call>;
  using handler = std::function<void(dynamodb::store_result)>;

  enum class fault : uint8_t { none, loses_request, loses_reply };

  memory_store() {
    dynamodb::add_procedures(procedures_);
    follow_partitions();
  }

  void run(const calls& xs, bool writes, request_id request,
           handler done) override {
    queue_.push_back({xs, writes, request, std::move(done)});
  }
  std::vector<std::string> partition_starts() const override {
    std::vector<std::string> result;
    for (const auto& x : partition_ranges(keys.ks()))
      result.push_back(keys_of_partition(keys.ks(), x.id).first);
    std::sort(result.begin(), result.end());
    return result;
  }
  memory_charge charge_memory() override {
    return [this](size_t) {
      return has_memory;
    };
  }
  void after(uint64_t delay_ms, std::function<void()> f) override {
    timers_.emplace(keys.clock_ms + delay_ms, std::move(f));
  }
  uint64_t date_ms() const override {
    return start_ms + keys.clock_ms;
  }
  uint64_t monotonic_ms() const override {
    return keys.clock_ms;
  }
  uint64_t request_ms() const override {
    return keys.clock_ms;
  }
  uint64_t random() override {
    return random_();
  }
  bool allows_stale_reads() const override {
    return replica.has_value();
  }
  dynamodb::table_revision
  known_revision(const std::string& name) const override {
    return revisions.of(name);
  }
  void note_revision(const std::string& name, dynamodb::table_revision found,
                     dynamodb::table_revision before) override {
    changes += revisions.note(name, found, before) ? 1 : 0;
  }
  uint32_t catalog_changes() const override {
    return changes;
  }
  uint64_t recovery_era() const override {
    return era_of_recovery;
  }
  dynamodb::keyspace_regions regions() const override {
    return {cluster ? *cluster : keys.now, "default"};
  }
  bool has_data_centre(const std::string& name) const override {
    return dynamodb::has_data_centre(cluster ? *cluster : keys.now, name);
  }
  std::vector<dynamodb::part_statistics> usage(uint32_t) const override {
    return usage_of_tables;
  }
  bool has_encrypted_disks() const override {
    return is_encrypted;
  }
  dynamodb::archive_state archive() const override {
    return {};
  }

  /// Runs one operation or one step of a transaction, in any order if
  /// `is_shuffled`. False if there is none.
  bool step() {
    follow_partitions();
    for (auto& f : std::exchange(keys.paused, {}))
      f();
    if (!keys.queue.empty() && (queue_.empty() || random_() % 2 == 0)) {
      keys.run_steps(1);
      return true;
    }
    if (queue_.empty())
      return false;
    if (is_shuffled)
      std::swap(queue_.front(), queue_[random_() % queue_.size()]);
    auto x = std::move(queue_.front());
    queue_.pop_front();
    execute(std::move(x));
    return true;
  }
  /// Runs all that is queued, and then jumps to the next timer or by `ms`.
  void advance(uint64_t ms) {
    while (step()) {
    }
    auto due = timers_.empty() ? UINT64_MAX : timers_.begin()->first;
    keys.pass(std::min(ms, due - std::min(due, keys.clock_ms)));
    fire_timers();
  }
  void fire_timers() {
    while (!timers_.empty() && timers_.begin()->first <= keys.clock_ms)
      timers_.extract(timers_.begin()).mapped()();
  }
  /// Drops what a node that dies would have done next.
  void drop_pending() {
    queue_.clear();
    timers_.clear();
    keys.queue.clear();
    keys.paused.clear();
  }

  static constexpr uint64_t start_ms = 1'800'000'000'000;

  keyspace_fixture keys{true};
  bool has_memory = true;
  bool is_encrypted = true;
  bool is_shuffled = false;
  /// Null: there are no faults. It sees only the calls that reach a leader.
  std::function<fault(const calls&)> inject;
  uint64_t era_of_recovery = 0;
  uint32_t round_trip_ms = 0;
  /// Set: the keyspace has one partition, and allows stale reads of this copy.
  std::optional<memory_rows> replica;
  dynamodb::known_revisions revisions;
  uint32_t changes = 0;
  std::vector<dynamodb::part_statistics> usage_of_tables;
  /// Set: the `regions` are those of its keyspace "default".
  std::optional<epoch> cluster;

private:
  struct queued {
    calls xs;
    bool writes = false;
    request_id request;
    handler done;
  };

  void follow_partitions() {
    for (auto& [id, side] : keys.sides) {
      side.options.procedures = &procedures_;
      side.context.now_ms = date_ms();
      side.context.random = random_();
      side.context.round_trip_ms = round_trip_ms;
      side.context.limits.key_bytes = ordered_key_bytes;
    }
  }

  static dynamodb::store_result result_of(const operation_result& x) {
    if (x.status != operation_status::ok)
      return failure_of(x.status, x.bytes);
    std::vector<std::string> replies;
    for (auto& item : decode_reply(x.bytes).value_or(reply{}).items)
      replies.push_back(std::move(item.text));
    return replies;
  }

  /// Nothing if the replica refuses the call.
  std::optional<std::string> read_replica(const dynamodb::store_call& x) {
    auto context = keys.sides.begin()->second.served();
    context.is_stale = true;
    leader_notes notes;
    database db{*replica, {}, context, notes};
    std::string bytes;
    procedures_.call_on_rows(
      db, {std::string{dynamodb::procedure_name}, x.argument}, bytes);
    if (db.status() == operation_status::refused)
      return std::nullopt;
    CAF_REQUIRE_EQUAL(db.error(), "");
    return decode_reply(bytes).value_or(reply{}).text;
  }

  void execute(queued x) {
    if (replica && x.xs.front().may_be_stale)
      if (auto found = read_replica(x.xs.front()))
        return x.done(std::vector{std::move(*found)});
    covey::request_failure lost{covey::errc::timed_out, true, "lost"};
    auto what = inject ? inject(x.xs) : fault::none;
    if (what == fault::loses_request)
      return x.done(lost);
    auto finish = [what, lost, done = x.done](const operation_result& result) {
      done(what == fault::loses_reply ? lost : result_of(result));
    };
    command_list list{command_mode::atomic, {}, {}};
    std::vector<std::optional<std::string>> call_keys;
    auto first = partition_with_key(keys.ks(), x.xs.front().key);
    auto spans = false;
    for (const auto& call : x.xs) {
      list.commands.push_back(
        {std::string{dynamodb::procedure_name}, call.argument});
      call_keys.emplace_back(call.key);
      spans = spans || partition_with_key(keys.ks(), call.key).id != first.id;
    }
    if (spans)
      return run_across_partitions(
        keys,
        {0,
         std::move(list),
         std::move(call_keys),
         {},
         x.writes,
         UINT64_MAX / 2},
        [finish](const transaction_outcome& outcome) {
          finish(std::get<operation_result>(outcome));
        });
    auto result = keys.run_on(first, list, x.request);
    if (result.status == operation_status::locked)
      return queue_.push_back(std::move(x));
    finish(result);
  }

  procedure_table procedures_;
  std::deque<queued> queue_;
  std::multimap<uint64_t, std::function<void()>> timers_;
  std::mt19937_64 random_{1};
};

struct service_fixture {
  using json = nlohmann::json;

  service_fixture() {
    who.region = "us-east-1";
    who.may = [](std::string_view, dynamodb::table_right) {
      return true;
    };
    restart();
  }

  /// The node forgets all that it has in memory.
  void restart() {
    store.drop_pending();
    store.revisions = {};
    service = std::make_unique<dynamodb::service>(store);
    service->start_polling();
  }
  /// The result is null until the response has come.
  std::shared_ptr<json> begin(dynamodb::service& at,
                              const std::string& operation, const json& body,
                              std::string_view invocation = {},
                              int attempt = 1) const {
    auto is_for_streams
      = operation == "ListStreams" || operation == "DescribeStream"
        || operation == "GetShardIterator" || operation == "GetRecords";
    auto result = std::make_shared<json>();
    at.handle(
      {(is_for_streams ? "DynamoDBStreams_20120810." : "DynamoDB_20120810.")
         + operation,
       body.dump(), invocation,
       "attempt=" + std::to_string(attempt) + "; max=9"},
      std::make_shared<const dynamodb::caller>(who),
      [result](const dynamodb::api_response& x) {
        *result
          = x.body.empty() ? json{{"no body", true}} : json::parse(x.body);
      });
    return result;
  }
  json wait_for(const std::shared_ptr<json>& response) {
    for (int i = 0; i < 100'000 && response->is_null(); ++i)
      if (!store.step())
        store.advance(10);
    CAF_REQUIRE(!response->is_null());
    return *response;
  }
  /// Returns the body of the response, which may be an error.
  json call(const std::string& operation, const json& body,
            std::string_view invocation = {}, int attempt = 1) {
    return wait_for(begin(*service, operation, body, invocation, attempt));
  }
  /// As `call`, but requires success.
  json ok(const std::string& operation, const json& body) {
    auto result = call(operation, body);
    CAF_REQUIRE_EQUAL(result.contains("__type") ? result.dump() : "", "");
    return result;
  }
  /// Such as "ValidationException"; empty for a success.
  static std::string error_type(const json& response) {
    auto type = response.value("__type", "");
    return type.substr(type.find('#') + 1);
  }
  static std::string error_text(const json& response) {
    return response.value("message", response.value("Message", ""));
  }
  /// Lets time pass while the background work runs.
  void pass(uint64_t ms) {
    for (auto end = store.monotonic_ms() + ms; store.monotonic_ms() < end;)
      store.advance(end - store.monotonic_ms());
    store.advance(0);
  }
  /// Lets time pass at once, and then deletes the keys that have expired.
  void jump(uint64_t ms) {
    store.keys.pass(ms);
    store.advance(0);
    store.advance(0);
    for (auto& [id, side] : store.keys.sides)
      side.finish_chores();
  }

  memory_store store;
  dynamodb::caller who;
  std::unique_ptr<dynamodb::service> service;
};

} // namespace covey::core::test
