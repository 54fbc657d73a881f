// An executor over rows in memory.

#pragma once

#include "covey/core/linearizable/executor.hpp"
#include "covey/core/redis/linearizable/row_commands.hpp"
#include "covey/core/redis/procedures.hpp"
#include "covey/core/redis/value_command.hpp"
#include "covey/tests/core/redis/redis_calls.hpp"

namespace covey::core::test {

class memory_rows final : public row_reader {
public:
  std::optional<std::string_view> get(std::string_view key) override {
    ++lookups;
    auto i = rows.find(key);
    return i != rows.end() ? std::optional<std::string_view>{i->second}
                           : std::nullopt;
  }
  void scan(std::string_view from, std::string_view to,
            const row_visitor& visit) override {
    for (auto i = rows.lower_bound(from);
         i != rows.end() && i->first < to && visit(i->first, i->second); ++i)
      ++scanned_rows;
  }
  void scan_backwards(std::string_view from, std::string_view to,
                      const row_visitor& visit) override {
    for (auto i = std::make_reverse_iterator(rows.lower_bound(to));
         i != rows.rend() && i->first >= from && visit(i->first, i->second);
         ++i)
      ++scanned_rows;
  }
  bool failed() const override {
    return false;
  }
  void apply(std::string_view effects) {
    for_each_effect(effects, [this](std::string_view key, auto value) {
      if (std::string prefix{key.substr(1)};
          key.front() == row_key::drop.front())
        rows.erase(rows.lower_bound(prefix),
                   rows.lower_bound(value->empty() ? prefix_end(prefix)
                                                   : std::string{*value}));
      else if (value)
        rows[std::string{key}] = *value;
      else
        rows.erase(std::string{key});
    });
  }
  size_t count(std::string_view prefix) const {
    return static_cast<size_t>(
      std::distance(rows.lower_bound(prefix),
                    rows.lower_bound(prefix_end(std::string{prefix}))));
  }

  std::map<std::string, std::string, std::less<>> rows;
  size_t lookups = 0;
  size_t scanned_rows = 0;
};

/// Nothing is stored until `commit`, so reads go through the overlay.
struct executor_fixture {
  using line = std::vector<std::string>;

  executor_fixture() {
    options.procedures = &redis_data_procedures();
    options.now_us = [this] {
      return now_us += us_per_look;
    };
    context.era = 7;
    context.features = {newest_epoch_format};
    context.now_ms = 1'000'000;
    elect();
  }

  /// Drops whatever has not been committed.
  void elect() {
    leader.emplace(stored, options, ++term, index);
  }
  /// For tests that work on the rows without the executor.
  const execution_context& served() {
    return served_context.emplace(context, context.initial_range);
  }
  /// Returns the effects.
  std::string commit() {
    auto effects = leader->seal(++index);
    stored.apply(effects);
    leader->applied(index);
    return effects;
  }
  batch batch_of(const operation& x, request_id id = {}) {
    return {{1, 0}, 1, {1, ++batches}, true, {{id, encode_operation(x)}}};
  }
  operation_result run_batch(const batch& x) {
    ++context.random;
    auto results = leader->run({1, 1}, x, context).value();
    byte_reader in{results};
    return read_result(in);
  }
  operation_result run(const operation& x, request_id id = {}) {
    return run_batch(batch_of(x, id));
  }
  reply run_list(const command_list& x) {
    return decode_reply(run(x).bytes).value();
  }
  reply call(line command) {
    return run_list({command_mode::pipeline, {}, {std::move(command)}})
      .items.at(0);
  }
  transaction_result transact(transaction x) {
    return decode_transaction_result(run(std::move(x)).bytes).value();
  }
  void finish_chores() {
    while (leader->has_chores(context.now_ms, context.may_expire, context.feed,
                              context.split, context.eviction)) {
      leader->do_chores(context, 50);
      commit();
    }
  }

  /// For a command that only the Redis port registers.
  static procedure row_procedure(std::string_view name,
                                 command_spec::row_function* run) {
    procedure result;
    result.name = name;
    result.on_rows
      = [run](database& db, const argument_list& call, std::string& out) {
          append_encoded(run(db, call), out);
        };
    return result;
  }

  /// Adds the commands for several keys, which only the Redis port registers.
  void add_key_commands() {
    static const auto all = [] {
      auto result = redis_data_procedures();
      result.add(row_procedure("copy", on_rows::copy));
      result.add(row_procedure("dbsize", on_rows::dbsize));
      result.add(row_procedure("flushdb", on_rows::flushdb));
      result.add(row_procedure("mset", on_rows::mset));
      result.add(row_procedure("rename", on_rows::rename));
      return result;
    }();
    options.procedures = &all;
  }

  memory_rows stored;
  executor_options options;
  host_context context;
  std::optional<execution_context> served_context;
  std::optional<executor> leader;
  uint64_t now_us = 0;
  uint64_t us_per_look = 0;
  uint64_t term = 0;
  uint64_t index = 0;
  uint64_t batches = 0;
};

} // namespace covey::core::test
