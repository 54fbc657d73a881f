// What no record on any disk may become, seen as it is stored.

#pragma once

#include "covey/core/leaderless/records/record.hpp"
#include "covey/storage/engine.hpp"
#include "covey/tests/simulation/checks/history.hpp"

#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace covey::simulation {

/// The time of day when a simulation begins.
inline constexpr uint64_t virtual_epoch_us = 1'700'000'000'000'000;

/// Watches every record that any node stores:
/// - a dot names one value for ever;
/// - a value stays until a write or merge that has seen its dot, also when the
///   record is removed, or until it has expired;
/// - once a record is purged, no value that it had seen is alive on any disk;
/// - a dot that a delete has is not one of a value that another request wrote;
/// - a shard gives a request that its record remembers no second dot;
/// - no dot is given to a request after its deadline.
class witness {
public:
  explicit witness(const history& log) : log_(log) {}

  /// By how much nodes may take a deadline of the history's for later.
  void set_slack(uint64_t us) {
    slack_us_ = us;
  }
  /// A shard that gives dots of `own` replaces `before` by `after`, which is
  /// empty if it removes the record.
  void stored(uint64_t now_us, core::incarnation own, std::string_view key,
              const core::record& before, const core::record& after);
  /// While `gone` is purged at `now_us`, `where` has `other` of the same key.
  void purged(uint64_t now_us, std::string_view key, const core::record& gone,
              const std::string& where, const core::record& other);
  /// Stamps under which a value was stored, and since when. Homes may each have
  /// executed a copy of its put.
  using stamps = std::map<uint64_t, uint64_t>;
  stamps stamps_of(const std::string& value) const;
  void complain(const std::string& what) {
    violations_.insert(what);
  }
  const std::set<std::string>& violations() const {
    return violations_;
  }

private:
  const history& log_;
  uint64_t slack_us_ = 0;
  std::map<core::dot, std::string> values_;
  std::map<core::dot, core::request_id> requests_;
  /// Of each value.
  std::map<std::string, stamps> stamps_;
  std::set<std::string> violations_;
};

/// Called with the rows of record tables as they are written: the row before
/// (empty if there was none) and after (empty if it is removed).
using row_observer
  = std::function<void(storage::table_id table, std::string_view key,
                       std::string_view before, std::string_view after)>;

/// Passes everything on to an engine, and shows an observer what is written.
class observed_engine : public storage::engine {
public:
  /// `inner` outlives this.
  observed_engine(storage::engine& inner, row_observer observer)
    : inner_(inner), observer_(std::move(observer)) {}

  std::unique_ptr<storage::session> open_session() override;
  bool flush() override {
    return inner_.flush();
  }
  void sync() override {
    inner_.sync();
  }
  bool partition_tables_are_cached() const override {
    return inner_.partition_tables_are_cached();
  }
  uint32_t shards() const override {
    return inner_.shards();
  }
  bool reserve_is_low() const override {
    return inner_.reserve_is_low();
  }
  bool is_known_full() const override {
    return inner_.is_known_full();
  }
  bool disk_is_full() override {
    return inner_.disk_is_full();
  }
  std::vector<storage::damaged_range>
  damaged_rows(storage::table_id table) const override {
    return inner_.damaged_rows(table);
  }
  void checkpoint() override {
    inner_.checkpoint();
  }
  storage::statistics read_statistics() override {
    return inner_.read_statistics();
  }

private:
  storage::engine& inner_;
  row_observer observer_;
};

} // namespace covey::simulation
