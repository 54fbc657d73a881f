#include "covey/core/dynamodb/gateway/eventual_reads.hpp"

#include <utility>

namespace covey::core::dynamodb {

namespace {

constexpr size_t max_checked_tables = 2 * max_tables;

} // namespace

/// The read and the check run at the same time, so that a gateway without a
/// nearby replica waits for one round trip.
struct eventual_reads::checked_read {
  std::function<void(store_result)> done;
  store_result result{};
  int missing_replies = 2;

  void set_result(store_result x) {
    if (!std::holds_alternative<request_failure>(result))
      result = std::move(x);
    count_reply();
  }
  void set_verdict(const store_result& x) {
    if (std::holds_alternative<request_failure>(x))
      result = x;
    count_reply();
  }
  void count_reply() {
    if (--missing_replies == 0)
      done(std::move(result));
  }
};

void eventual_reads::run(store_call call, const table_record& table,
                         std::function<void(store_result)> done) {
  if (tables_.size() >= max_checked_tables)
    tables_.clear();
  table_state state{table.schema.version, data_.catalog_changes()};
  const auto& known = tables_[table.schema.id];
  auto is_trusted
    = known.confirmed == state && data_.request_ms() < known.trusted_until_ms;
  if (!is_trusted) {
    auto read = std::make_shared<checked_read>(checked_read{std::move(done)});
    done = [read](store_result x) {
      read->set_result(std::move(x));
    };
    check(table, state, std::move(read));
  }
  call.may_be_stale = true;
  std::vector<store_call> calls;
  calls.push_back(std::move(call));
  data_.run(calls, false, {}, std::move(done));
}

void eventual_reads::check(const table_record& table, table_state state,
                           std::shared_ptr<checked_read> read) {
  auto id = table.schema.id;
  auto& known = tables_[id];
  auto shared = known.check.lock();
  if (shared && shared->state == state && !shared->reads.empty())
    return shared->reads.push_back(std::move(read));
  shared
    = std::make_shared<version_check>(version_check{state, {std::move(read)}});
  known.check = shared;
  auto finish = [shared](const store_result& verdict) {
    for (const auto& x : std::exchange(shared->reads, {}))
      x->set_verdict(verdict);
  };
  auto on_found
    = [this, id, state, finish,
       until_ms = data_.request_ms() + trust_ms](const table_ptr& found) {
        if (!found || found->schema.id != id
            || found->schema.version != state.version)
          return finish(refusal_of(refusal::outdated));
        tables_[id].confirmed = state;
        tables_[id].trusted_until_ms = until_ms;
        finish(store_result{});
      };
  catalog_.load_nearby(table.name, on_found, finish);
}

} // namespace covey::core::dynamodb
